#!/usr/bin/env bash
# having.sh Fuzz|Benchmark: lists the packages that have such functions. `go test ./...` would link the tests of all.
set -euo pipefail

go list -f '{{.ImportPath}} {{.Dir}}' ./... | while read -r package folder; do
	if grep -qs "^func $1" "$folder"/*_test.go; then
		echo "$package"
	fi
done
