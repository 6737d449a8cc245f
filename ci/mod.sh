#!/usr/bin/env bash
# Checks the modules against go.sum, and go.mod against the code.
set -euo pipefail
cd "$(dirname "$0")/.."

go mod verify
go mod -C e2e verify
for module in . e2e lab packaging; do
	go mod -C $module tidy -diff
done
