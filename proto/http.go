package proto

import "bytes"

// EndsAsHTTP reports whether a connection speaks HTTP, given the end of its first line
// (P-17). White space and control bytes after it do not matter (P-4). Without this
// check, a web page could make a visitor's browser post messages.
func EndsAsHTTP(end []byte) bool {
	end = trimEnd(end)
	return bytes.HasSuffix(end, []byte(" HTTP/1.1")) || bytes.HasSuffix(end, []byte(" HTTP/1.0"))
}

// EndsPreface reports whether the third line of a stream that begins with head ends the preface of
// HTTP/2 (P-17, RFC 9113). A proxy that ends TLS may offer that protocol to a browser.
func EndsPreface(head, third []byte) bool { return string(head) == "PRI " && string(third) == "SM" }
