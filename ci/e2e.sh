#!/usr/bin/env bash
# e2e/ is a separate module. It tests the built program through the page in a real browser and through a TCP client.
# Screenshots go to build/shots.
set -euo pipefail
cd "$(dirname "$0")/.."

ci/node.sh # axe-core
mkdir -p build/shots
shots=$PWD/build/shots
cd e2e
../ci/gotest.sh e2e . -args -shots "$shots"
