#!/usr/bin/env bash
# busy.sh [SEEDS]: runs the checker with SEEDS (30) seeds next to four busy loops. Correct programs must pass each time, and
# wrong ones must fail the same checks.
set -euo pipefail
cd "$(dirname "$0")/.."
seeds=${1:-30}

go test -run '^$' ./internal/conform/zoo ./internal/conform/chatclient >/dev/null # compiles them while the machine is idle

trap 'kill $(jobs -p)' EXIT
for _ in 1 2 3 4; do
	while kill -0 $$ 2>/dev/null; do :; done & # ends even if this script is killed
done

go test -count=1 -timeout 1h -run '^Test(Correct|SameFailures)' ./internal/conform/zoo -args -rounds "$seeds" -seeds "$seeds"
go test -count=1 -timeout 1h -run '^TestCorrect' ./internal/conform/chatclient -args -rounds "$seeds"
