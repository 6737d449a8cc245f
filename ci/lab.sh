#!/usr/bin/env bash
# lab/ is a separate module. This runs its tests.
set -euo pipefail
cd "$(dirname "$0")/../lab"

make -s -C .. build # with an empty cache, several packages would each compile all of it
exec ../ci/gotest.sh lab -race -shuffle=on ./...
