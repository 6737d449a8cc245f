#!/usr/bin/env bash
set -euo pipefail
cd "$(dirname "$0")/.."

for module in . e2e lab; do
	go vet -C $module ./...
done
