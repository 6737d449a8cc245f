package main

import (
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"parley/internal/pcapng"
	"parley/proto"
)

// Many connections fail at once, and the first failure ends the replay.
func TestReplayAgainstAbsentServer(t *testing.T) {
	var packets bytes.Buffer
	capture, _ := pcapng.NewWriter(&packets)
	server := netip.MustParseAddrPort("127.0.0.1:1")
	for i := range uint16(20) {
		route := pcapng.Route{Client: netip.AddrPortFrom(server.Addr(), 40000+i), Server: server}
		capture.Connect(time.Now(), route).Send(time.Now().Add(time.Hour), proto.Client, []byte("help\n"))
	}
	file := filepath.Join(t.TempDir(), "talk.pcapng")
	os.WriteFile(file, packets.Bytes(), 0o600)
	runs(t.Context(), t, "", exitNoVerdict, "refused", "replay", file, "--speed", "1", "--to", server.String(), "--against", server.String())
	runs(t.Context(), t, "", exitNoVerdict, "--timeout: must be", "replay", file, "--to", server.String(), "--timeout", "0")
}
