#!/usr/bin/env bash
# gotest.sh NAME ARGUMENTS: `go test` in the caller's folder, uncached and readable; its events go to build/NAME.json.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
. "$root/ci/versions.env"
name=$1
shift

"$root/ci/tool.sh" gotestsum gotest.tools/gotestsum "$GOTESTSUM_VERSION"
mkdir -p "$root/build"
# SQLite's translated C has its data outside Go's heap, where the race detector does not look. With the
# detector's calls, it is only several times slower. The second flag keeps them in the driver, which is ordinary Go.
[ "$1" != -race ] || set -- -gcflags=modernc.org/...=-race=false -gcflags=modernc.org/sqlite=-d=checkptr=0 "$@"
# Tests start hundreds of programs, and each would take a second to end. And the detector would map
# fresh pages for each large buffer. Clearing the old ones halves the time in the kernel.
export GORACE="atexit_sleep_ms=0 clear_shadow_mmap_threshold=$((64 << 20))"
# They also start Python thousands of times. The script of a version manager, such as pyenv, makes each start
# five times as costly as that of the system's own.
if python=$(command -p -v python3); then
	mkdir -p "$root/bin/python"
	[ -e "$root/bin/python/python3" ] || ln -sf "$python" "$root/bin/python/python3"
	PATH=$root/bin/python:$PATH
fi
# Most tests wait for timeouts of the protocol, so more packages run than there are processors.
exec "$root/bin/gotestsum" --format-hide-empty-pkg --jsonfile "$root/build/$name.json" -- -p $(($(getconf _NPROCESSORS_ONLN) + 3)) -vet=off -count=1 -timeout 40m "$@"
