#!/usr/bin/env bash
# Checks the types, lint and format of the page, and runs its unit tests. `biome check --write` formats it.
set -euo pipefail
cd "$(dirname "$0")/.."

mkdir -p build
ci/node.sh
bin/page/node_modules/.bin/tsc -p internal/web/page
(cd internal/web/page && ../../../bin/page/node_modules/.bin/biome ci --error-on-warnings .)
node --test --test-reporter=tap internal/web/page/test/*.test.js >build/page.tap || { cat build/page.tap; exit 1; }
grep -E '^# (tests|pass|fail) ' build/page.tap
