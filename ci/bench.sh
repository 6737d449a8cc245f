#!/usr/bin/env bash
# bench.sh [TIME]: runs each benchmark for TIME, and compares its allocations with ci/allocs.txt.
# The default is a count: in a fixed time, a busy machine may run only the first operation, which allocates more.
set -euo pipefail
cd "$(dirname "$0")/.."
time=${1:-1000x}

mkdir -p build
go test -run '^$' -bench . -benchmem -benchtime "$time" $(ci/having.sh Benchmark | cut -d ' ' -f 1 | uniq) >build/bench.txt || { cat build/bench.txt; exit 1; }
grep '^Benchmark' build/bench.txt || { echo "no benchmark ran" >&2; exit 1; }

awk '
	FNR == NR { if ($1 !~ /^#/ && NF == 3) most[$1 " " $2] = $3; next }
	$1 == "pkg:" { package = $2 }
	/^Benchmark.* allocs\/op$/ {
		name = $1
		sub(/^Benchmark/, "", name)
		sub(/-[0-9]+$/, "", name)
		key = package " " name
		seen[key] = 1
		if (!(key in most)) { print key ": " $(NF-1) " allocations, but ci/allocs.txt has no line for it"; bad = 1 }
		else if ($(NF-1) > most[key]) { print key ": " $(NF-1) " allocations, but at most " most[key] " are allowed"; bad = 1 }
	}
	END {
		for (key in most) if (!(key in seen)) { print key ": ci/allocs.txt has a line for it, but it did not run"; bad = 1 }
		exit bad
	}
' ci/allocs.txt build/bench.txt
