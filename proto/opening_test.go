package proto_test

import (
	"testing"

	"parley/proto"
)

// Rules: P-17
func TestOpeningOf(t *testing.T) {
	for head, want := range map[string]proto.Opening{
		"":                      proto.PlainText,
		"help\n":                proto.PlainText,
		"\n":                    proto.PlainText,
		"\x00help\x00\n":        proto.PlainText, // P-4
		"blåbær":                proto.PlainText,
		"\x16":                  proto.PlainText, // so far
		"\x16help":              proto.PlainText,
		"\x16\x03":              proto.TLSHello,
		"\x16\x03\x01\x02\x00":  proto.TLSHello,
		"\x00\x03":              proto.TURNRequest,
		"\x00\x03\x00\x58":      proto.TURNRequest, // and not UTF-16
		"\xff":                  proto.PlainText,
		"\xff\xfb\x1f\xff":      proto.Telnet, // WILL
		"\xff\xfd\x03\xff":      proto.Telnet, // DO
		"\xff\xfe\x01\xff":      proto.Telnet, // DONT, and no byte order mark
		"\xff\xff\xff\xff":      proto.PlainText,
		"\ufeffhelp":            proto.ByteOrderMark,
		"\xff\xfeh\x00e\x00":    proto.UTF16,
		"\xfe\xff\x00h\x00e":    proto.UTF16,
		"h\x00e\x00l\x00p\x00":  proto.UTF16,
		"\x00h\x00e\x00l\x00p":  proto.UTF16,
		"\x00\x00\x00\x00\x00h": proto.PlainText,
	} {
		if got := proto.OpeningOf([]byte(head)); got != want {
			t.Errorf("OpeningOf(%q) = %d, want %d", head, got, want)
		}
	}
}
