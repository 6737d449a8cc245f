#!/usr/bin/env bash
# The steps of `make test`. All of them run, even after a failure; the end lists failed and skipped ones.
# SKIP="lint fuzz" skips steps. The results also go to build/steps.json, in the form of `go test -json`.
set -uo pipefail
cd "$(dirname "$0")/.."

rm -rf build # results of an earlier round
mkdir build

# With the -trimpath of a release, all steps and all clones share compiled packages. Debug data would slow down each link.
GOFLAGS="$(go env GOFLAGS) -trimpath -ldflags=-w"
export GOFLAGS

# Tests often wait, and they need a processor at once when the wait is over. The other steps only
# compute. So these run next to the tests at a low priority, and their output follows at the end.
short="format lint words vet cross bench fuzz"
background="$short packages sim"
steps="debian mod page race plain lab e2e $background"

for name in ${SKIP-}; do
	case " $steps " in
	*" $name "*) ;;
	*)
		echo "SKIP: there is no step $name; the steps are: $steps" >&2
		exit 2
		;;
	esac
done

step() {
	case $1 in
	fuzz) ci/fuzz.sh "${FUZZSMOKE:-2s}" ;;
	sim) ci/sim.sh 30s ;;
	race) ci/gotest.sh race -race ./... ;;
	plain) ci/gotest.sh plain -short -shuffle=on $(go list ./... | grep -Ev '/(cmd|conform|course|grade|progress)(/|$)') ;;
	*) "ci/$1.sh" ;;
	esac
}

# record RESULT STEP: notes a result. It counts as a test, unless the step has written the results of its tests.
record() {
	printf ' %s' "$2" >>"build/steps.$1"
	[ "$1" != skip ] && [ -s "build/$2.json" ] && return
	printf '{"Action":"%s","Package":"make test","Test":"%s"}\n' "$1" "$2" >>build/steps.json
}

# run STEP…: runs steps one after the other.
run() {
	for name; do
		if [[ " ${SKIP-} " == *" $name "* ]]; then
			echo "== $name: SKIPPED because of SKIP"
			record skip "$name"
			continue
		fi
		echo "== $name"
		local TIMEFORMAT='%0R s; CPU: %0U s user, %0S s system'
		if { time step "$name" </dev/null 2>&3; } 3>&2 2>"build/$name.time"; then
			echo "== $name: passed in $(<"build/$name.time")"
			record pass "$name"
		else
			echo "== $name: FAILED after $(<"build/$name.time")"
			record fail "$name"
		fi
	done
}

# At a low priority, packages takes as long as the tests. Steps behind it would leave a processor idle at the end.
compute() {
	run packages &>build/packages.log &
	(run $short) && wait $! && cat build/packages.log && run sim
}

run debian mod # they download what the others need
# GOGC trades memory for time in the compiler and the linters.
set -m # the job gets a process group, so that its programs share its priority and its end
GOGC=300 compute &>build/background.log &
job=$!
set +m
trap 'kill -- -$job 2>/dev/null' EXIT
renice -n 10 -g $job &>/dev/null
echo "== in the background: $background; see build/background.log"
run page
# These tests wait for most of their time, so they run in a second lane.
set -m
run e2e plain lab &>build/lane.log &
lane=$!
set +m
trap 'kill -- -$job -$lane 2>/dev/null' EXIT
(run race) # in a subshell, so that its CPU time does not include that of the other lane
wait $lane || record fail lane
cat build/lane.log
renice -n "$(nice)" -g $job &>/dev/null # only root may raise it again
wait $job || record fail background
trap - EXIT
cat build/background.log

echo
[ ! -e build/steps.skip ] || echo "NOT RUN because of SKIP:$(<build/steps.skip)"
[ ! -e build/steps.fail ] || {
	echo "FAILED:$(<build/steps.fail)"
	exit 1
}
echo "make test: all steps that ran have passed, in $SECONDS s"
