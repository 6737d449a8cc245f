#!/usr/bin/env bash
# Students also run parley on Windows and macOS, so all packages and tests must build there.
set -euo pipefail
cd "$(dirname "$0")/.."

# Nobody runs this code, and it compiles faster without inlining and debug data.
flags=(-trimpath -gcflags='all=-l -dwarf=false')
for target in windows/amd64 darwin/arm64; do
	echo "$target"
	export GOOS=${target%/*} GOARCH=${target#*/} CGO_ENABLED=0
	go build "${flags[@]}" ./...
	go vet "${flags[@]}" ./...
done
