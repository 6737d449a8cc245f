# Functions for scripts that test a release. Such a script ends at its first failure.
set -Eeuo pipefail
trap 'echo "$0: failed in line $LINENO: $BASH_COMMAND" >&2' ERR

# prints PATTERN COMMAND…: the command must succeed, and print a line that matches.
prints() {
	local pattern=$1 out
	shift
	out=$("$@") && grep -qE -- "$pattern" <<<"$out" && return
	printf '%s\n%s: want success and a line with %s\n' "$out" "$*" "$pattern" >&2
	return 1
}

# soon COMMAND…: the command must succeed within about a minute.
soon() {
	for _ in $(seq 300); do
		"$@" &>/dev/null && return
		sleep 0.2
	done
	"$@"
}

# block PAGE: prints the code block of a page whose comment says that this script runs it.
block() {
	sed -n "/${0##*/} runs it/,/^\$/p" "$1" | grep -vE '^(<!--|```|$)'
}

# release FOLDER FLAGS…: builds a release.
release() {
	CGO_ENABLED=0 go run -C packaging -trimpath . -out "$@"
}
