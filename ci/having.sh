#!/usr/bin/env bash
# having.sh Fuzz|Benchmark: lists such functions, each after its package. `go test -list` would link the tests.
set -euo pipefail

go list -f '{{range .TestGoFiles}}{{println $.ImportPath . $.Dir}}{{end}}{{range .XTestGoFiles}}{{println $.ImportPath . $.Dir}}{{end}}' ./... |
	while read -r package file folder; do
		sed -n "s|^func \($1[^(]*\)(.*|$package \1|p" "$folder/$file"
	done
