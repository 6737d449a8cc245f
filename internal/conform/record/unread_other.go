//go:build !linux

package record

// PeerHasUnread is always false. Only Linux tells us whether bytes wait in the socket at the other end.
func (*Conn) PeerHasUnread() bool { return false }
