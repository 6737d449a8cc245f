#!/usr/bin/env bash
# tool.sh NAME PACKAGE VERSION: builds a Go tool into ./bin, unless it has that version.
set -euo pipefail
cd "$(dirname "$0")/.."
name=$1 package=$2 version=$3

built=$(go version -m "bin/$name" 2>/dev/null | awk '$1 == "mod" {print $3}' || true)
[ "$built" = "$version" ] && exit 0

echo "building $name $version into ./bin (once; this may take a minute or two)"
# The build takes longer than the tool's work, so it omits inlining and debug data. The standard library is in the cache.
if ! GOBIN="$PWD/bin" go install -gcflags='all=-l -dwarf=false' -gcflags=std= -ldflags=-s "$package@$version"; then
	echo "$name $version could not be built, so its checks did NOT run" >&2
	exit 1
fi
