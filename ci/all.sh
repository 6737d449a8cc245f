#!/usr/bin/env bash
# The steps of `make test`. All of them run, even after a failure; the end lists failed and skipped ones.
# SKIP="lint fuzz" skips steps. The results also go to build/steps.json, in the form of `go test -json`.
set -uo pipefail
cd "$(dirname "$0")/.."

rm -rf build # results of an earlier round
mkdir build

steps="debian mod format lint words vet cross page fuzz bench sim race plain lab e2e packages"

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
	fuzz) ci/fuzz.sh "${FUZZSMOKE:-4s}" ;;
	race) ci/gotest.sh race -race ./... ;;
	plain) ci/gotest.sh plain -shuffle=on ./... ;;
	*) "ci/$1.sh" ;;
	esac
}

# record RESULT STEP: writes a result, unless the step has written the results of its tests.
record() {
	[ "$1" != skip ] && [ -s "build/$2.json" ] && return
	printf '{"Action":"%s","Package":"make test","Test":"%s"}\n' "$1" "$2" >>build/steps.json
}

failed= skipped=
for name in $steps; do
	case " ${SKIP-} " in
	*" $name "*)
		echo "== $name: SKIPPED because of SKIP"
		skipped="$skipped $name"
		record skip "$name"
		continue
		;;
	esac
	echo "== $name"
	if step "$name" </dev/null; then
		record pass "$name"
	else
		echo "== $name: FAILED"
		failed="$failed $name"
		record fail "$name"
	fi
done

echo
[ -z "$skipped" ] || echo "NOT RUN because of SKIP:$skipped"
[ -z "$failed" ] || {
	echo "FAILED:$failed"
	exit 1
}
echo "make test: all steps that ran have passed"
