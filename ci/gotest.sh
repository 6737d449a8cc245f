#!/usr/bin/env bash
# gotest.sh NAME ARGUMENTS: `go test` in the caller's folder, uncached and readable; its events go to build/NAME.json.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
. "$root/ci/versions.env"
name=$1
shift

"$root/ci/tool.sh" gotestsum gotest.tools/gotestsum "$GOTESTSUM_VERSION"
mkdir -p "$root/build"
exec "$root/bin/gotestsum" --format-hide-empty-pkg --jsonfile "$root/build/$name.json" -- -count=1 -timeout 20m "$@"
