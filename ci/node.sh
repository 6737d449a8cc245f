#!/usr/bin/env bash
# Installs the checks of the page into ./bin/page, at the versions of the lock file. The page itself needs none of them.
set -euo pipefail
cd "$(dirname "$0")/.."

if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)'; then
	echo "the page was NOT checked: that needs Node.js 26 or later, and this is $(node --version 2>&1)" >&2
	exit 1
fi
cmp -s internal/web/page/package-lock.json bin/page/node_modules/.of && exit 0

mkdir -p bin/page
cp internal/web/page/package.json internal/web/page/package-lock.json bin/page/
if ! (cd bin/page && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error); then
	echo "the page was NOT checked: npm could not install the checks" >&2
	exit 1
fi
cp bin/page/package-lock.json bin/page/node_modules/.of
