#!/usr/bin/env bash
# lab/ is a separate module. This runs its tests in both forms, like those of the product.
set -euo pipefail
cd "$(dirname "$0")/../lab"

status=0
../ci/gotest.sh lab-race -race ./... || status=1
../ci/gotest.sh lab -shuffle=on ./... || status=1
exit $status
