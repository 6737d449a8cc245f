package proto

import "bytes"

// EndsAsHTTP reports whether a connection speaks HTTP, given the end of its first line
// (P-17). White space and control bytes after it do not matter (P-4). Without this
// check, a web page could make a visitor's browser post messages.
func EndsAsHTTP(end []byte) bool {
	end = trimEnd(end)
	return bytes.HasSuffix(end, []byte(" HTTP/1.1")) || bytes.HasSuffix(end, []byte(" HTTP/1.0")) ||
		bytes.HasSuffix(end, []byte(" HTTP/2.0")) // a proxy that ends TLS may offer it to a browser
}
