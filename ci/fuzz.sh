#!/usr/bin/env bash
# fuzz.sh [TIME]: runs each fuzz target of the repository for TIME (30s).
# If an input fails, it is stored in testdata/fuzz. Commit it with the fix.
set -euo pipefail
cd "$(dirname "$0")/.."
time=${1:-30s}

mkdir -p build
targets=$(ci/having.sh Fuzz)
[ -n "$targets" ] || { echo "no fuzz target found" >&2; exit 1; }

# fuzz LIMIT: inputs whose result depends on scheduling cannot be minimised, so one try is enough.
# Only parley's code counts its coverage. With -fuzz, go would compile all libraries again, for four minutes.
fuzz() {
	go test -v -count=1 -timeout 0 -run '^$' -gcflags=parley/...=-d=libfuzzer "$package" -args -test.fuzz "^$target\$" \
		-test.fuzztime "$1" -test.fuzzminimizetime 1x -test.fuzzcachedir "$(go env GOCACHE)/fuzz/$package" >"$log" 2>&1
}

status=0
while read -r package target; do
	log=build/$target.log
	# On a busy machine, the known inputs may take all the time. Then a number of inputs is the limit.
	if fuzz "$time" && { grep -q execs: "$log" || fuzz 2000x; }; then
		echo "$package $target: $(grep -o 'execs: [0-9]*' "$log" | tail -n 1 || echo 'NOT FUZZED: only known inputs ran')"
	else
		cat "$log"
		status=1
	fi
done <<<"$targets"
exit $status
