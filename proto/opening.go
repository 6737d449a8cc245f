package proto

import "bytes"

// Opening is the protocol of a stream, recognized by its first bytes.
type Opening uint8

// The openings.
const (
	PlainText     Opening = iota // or an unknown protocol
	TLSHello                     // a TLS handshake (P-17)
	Telnet                       // a negotiation of the telnet protocol
	ByteOrderMark                // UTF-8 with a mark that becomes part of the first command
	UTF16
	TURNRequest // a browser asks a relay or a peer of WebRTC, with a user name that a page chooses (P-17)
)

// OpeningSize is the number of bytes that [OpeningOf] needs.
const OpeningSize = 4

// OpeningOf recognizes a stream by its first bytes. The result may change while head is
// shorter than [OpeningSize].
func OpeningOf(head []byte) Opening {
	const iac, will, dont = 0xff, 0xfb, 0xfe // telnet commands
	whole := len(head) >= OpeningSize
	switch {
	case bytes.HasPrefix(head, []byte{0x16, 0x03}):
		return TLSHello
	case bytes.HasPrefix(head, []byte{0x00, 0x03}): // Allocate, in RFC 8656
		return TURNRequest
	case whole && head[1]%4 == 0 && head[2] == 0x00 && head[3] == 0x01: // a length and Binding, in RFC 6544
		return TURNRequest
	case bytes.HasPrefix(head, []byte("\ufeff")):
		return ByteOrderMark
	case whole && (head[0] == 0) != (head[1] == 0) && (head[0] == 0) == (head[2] == 0) && (head[1] == 0) == (head[3] == 0):
		return UTF16 // ASCII text without a byte order mark
	case whole && head[0] == 0xff && head[1] == 0xfe && head[3] == 0, bytes.HasPrefix(head, []byte{0xfe, 0xff}):
		return UTF16
	case whole && head[0] == iac && will <= head[1] && head[1] <= dont:
		return Telnet
	}
	return PlainText
}
