//go:build !linux

package record

// PeerHasUnread is always false. Only Linux tells us whether bytes wait in the socket at the other end.
func (*Conn) PeerHasUnread() bool { return false }

// AwaitsAccept is always false. Only Linux tells us whether a connection is in the backlog of its listener.
func (*Conn) AwaitsAccept() bool { return false }
