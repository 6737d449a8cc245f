#!/usr/bin/env bash
# lab/ is a separate module. This runs its tests.
set -euo pipefail
cd "$(dirname "$0")/../lab"

exec ../ci/gotest.sh lab -race -gcflags=modernc.org/...=-d=checkptr=0 -shuffle=on ./...
