#!/usr/bin/env bash
# Installs programs that the tests use, or lists them if it may not install them.
set -uo pipefail
cd "$(dirname "$0")/.."

updated=
status=0

# need PROGRAM PACKAGES: installs the packages if the program is missing.
need() {
	local program=$1
	shift
	command -v "$program" >/dev/null && return
	if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
		[ -n "$updated" ] || apt-get -qq update && updated=yes
		DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install "$@" >/dev/null
	fi
	command -v "$program" >/dev/null && return
	echo "$program is missing and cannot be installed from here (Debian: apt-get install $*)" >&2
	status=1
}

# need_daemon PROGRAM: like need, but Debian does not start the new server, now or at boot. The
# tests start their own, on free ports.
need_daemon() {
	local PATH=$PATH:/usr/sbin policy=/usr/sbin/policy-rc.d
	command -v "$1" >/dev/null && return
	(
		if [ ! -e $policy ] && [ -w /usr/sbin ]; then
			trap "rm $policy" EXIT
			printf '#!/bin/sh\nexit 101\n' >$policy && chmod +x $policy
		fi
		need "$1" "$1"
		rm -f "/etc/systemd/system/multi-user.target.wants/$1.service"
		update-rc.d "$1" disable 2>/dev/null
		exit $status
	) || status=1
}

need lintian lintian        # checks the Debian package
need rpm rpm                # reads the RPM package
need umoci umoci            # unpacks the container image
need systemd-analyze systemd # checks the units
need nc netcat-openbsd      # a student's conversation with the server
need gcc gcc libc6-dev      # links the race detector
need xmllint libxml2-utils  # validates JUnit reports
need strace strace          # compares the answers of the history with its syncs
need tmux tmux              # a second terminal for the chat
need tshark tshark           # captures and the dissector are held to it
need luac5.4 lua5.4          # newer versions of Wireshark have this Lua
need chromium chromium      # shows the page
need openssl openssl        # creates certificates
need pebble pebble          # issues certificates by ACME
PATH=$PATH:/usr/sbin need mkfs.ext4 e2fsprogs # makes a disk that fails
need ip iproute2            # partitions clusters
need bwrap bubblewrap       # protects the machine from submissions
need python3 python3        # runs the submissions of a page
need javac default-jdk-headless # builds the course's programs in Java

# The page must work behind these.
need_daemon nginx
need_daemon haproxy
need_daemon caddy

exit $status
