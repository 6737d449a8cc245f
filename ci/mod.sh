#!/usr/bin/env bash
# Checks the modules against go.sum, and go.mod against the code. Builds the tool that both lanes of tests need.
set -euo pipefail
cd "$(dirname "$0")/.."

go mod verify
go mod -C e2e verify
for module in . e2e lab packaging; do
	go mod -C $module tidy -diff
done

. ci/versions.env
ci/tool.sh gotestsum gotest.tools/gotestsum "$GOTESTSUM_VERSION"
