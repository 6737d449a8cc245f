package web

import (
	"crypto/sha1" //nolint:gosec // RFC 6455 has it
	"encoding/base64"
	"net"
	"net/http"
	"strings"
	"time"
)

// subprotocol is chosen if it is offered (P-90).
const subprotocol = "parley.v1"

// acceptWithin limits the time for our answer, as for any page. Hijack lifts the server's deadline.
const acceptWithin = 30 * time.Second

// upgrade turns the connection of a request into a WebSocket (RFC 6455, 4.2). It
// returns the connection and the bytes that have already arrived after the request.
// If ok is false, the request has been answered.
func upgrade(w http.ResponseWriter, r *http.Request) (nc net.Conn, early []byte, ok bool) {
	header := w.Header()
	key, err := base64.StdEncoding.DecodeString(r.Header.Get("Sec-Websocket-Key"))
	switch {
	case r.Method != http.MethodGet, !asksForUpgrade(r), r.Header.Get("Sec-Websocket-Version") != "13":
		header.Set("Connection", "Upgrade")
		header.Set("Upgrade", "websocket")
		header.Set("Sec-Websocket-Version", "13")
		http.Error(w, "this address is for WebSockets: GET it with Upgrade: websocket, version 13", http.StatusUpgradeRequired)
		return nil, nil, false
	case err != nil || len(key) != 16:
		http.Error(w, "the Sec-WebSocket-Key is not 16 bytes in base64", http.StatusBadRequest)
		return nil, nil, false
	case r.TLS != nil && r.Context().Err() != nil:
		// TLS can return a request together with an error. Hijack may then fail, after which Go's
		// server never closes the connection, and its place would be lost.
		header.Set("Connection", "close")
		http.Error(w, "the connection has failed or ended before the upgrade", http.StatusBadRequest)
		return nil, nil, false
	}
	nc, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, "this connection cannot become a WebSocket", http.StatusNotImplemented)
		return nil, nil, false
	}
	early, _ = buffered.Peek(buffered.Reader.Buffered())  // never fails: they are buffered
	_ = nc.SetWriteDeadline(time.Now().Add(acceptWithin)) // an error shows at the write
	if _, err := nc.Write(appendAccept(nil, r)); err != nil {
		_ = nc.Close()
		return nil, nil, false
	}
	_ = nc.SetWriteDeadline(time.Time{})
	return nc, append([]byte(nil), early...), true
}

// asksForUpgrade reports whether a request has the parts that a proxy removes by default.
func asksForUpgrade(r *http.Request) bool {
	return r.ProtoAtLeast(1, 1) && has(r, "Connection", "upgrade") && has(r, "Upgrade", "websocket")
}

// appendAccept appends the answer to a request for a WebSocket.
func appendAccept(dst []byte, r *http.Request) []byte {
	sum := sha1.Sum([]byte(r.Header.Get("Sec-Websocket-Key") + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11")) //nolint:gosec // RFC 6455 has it
	dst = append(dst, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: "...)
	dst = base64.StdEncoding.AppendEncode(dst, sum[:])
	if has(r, "Sec-Websocket-Protocol", subprotocol) {
		dst = append(dst, "\r\nSec-WebSocket-Protocol: "+subprotocol...)
	}
	return append(dst, "\r\n\r\n"...)
}

// has reports whether a header that is a list contains a token.
func has(r *http.Request, name, token string) bool {
	for _, list := range r.Header.Values(name) {
		for item := range strings.SplitSeq(list, ",") {
			if strings.EqualFold(strings.TrimSpace(item), token) {
				return true
			}
		}
	}
	return false
}
