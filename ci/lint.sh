#!/usr/bin/env bash
# Runs the linters of .golangci.yml, with the import rules of docs/architecture.md.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/versions.env

ci/tool.sh golangci-lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint "$GOLANGCI_LINT_VERSION"
bin/golangci-lint config verify
bin/golangci-lint run ./...
(cd e2e && ../bin/golangci-lint run ./...)
(cd lab && ../bin/golangci-lint run ./...)
(cd packaging && CGO_ENABLED=0 GOFLAGS=-trimpath ../bin/golangci-lint run ./...) # shares the cache with make dist
