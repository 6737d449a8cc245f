#!/usr/bin/env bash
# Students also run parley on Windows and macOS, so all packages and tests must build there.
set -euo pipefail
cd "$(dirname "$0")/.."

export GOFLAGS=-trimpath # shares the cache with make dist
for target in windows/amd64 darwin/arm64; do
	echo "$target"
	export GOOS=${target%/*} GOARCH=${target#*/} CGO_ENABLED=0
	go build ./...
	go vet ./...
done
