package record

import (
	"encoding/binary"
	"math"
	"net"

	"golang.org/x/sys/unix"
)

// socketID is inet_diag_sockid of sock_diag(7). Ports and addresses are in network order.
type socketID struct {
	Port, PeerPort       [2]byte
	Address, PeerAddress [16]byte
	Interface            uint32
	Cookie               uint64
}

// diagRequest is a message with an inet_diag_req_v2.
type diagRequest struct {
	Header           unix.NlMsghdr
	Family, Protocol uint8
	_                [6]byte
	ID               socketID
}

// diagAnswer is the start of a message with an inet_diag_msg.
type diagAnswer struct {
	Header          unix.NlMsghdr
	Family, State   uint8
	_               [2]byte
	ID              socketID
	Expires, Unread uint32
	Unsent, User    uint32
	Inode           uint32 // 0 until a program accepts the connection
}

// PeerHasUnread reports whether bytes wait in the socket at the other end. It is false if that is
// unknown, as on another machine.
func (c *Conn) PeerHasUnread() bool {
	socket, known := c.otherEnd()
	return known && socket.Unread > 0
}

// AwaitsAccept reports whether the connection is in the backlog of its listener. It is false if that is unknown.
func (c *Conn) AwaitsAccept() bool {
	socket, known := c.otherEnd()
	return known && socket.Inode == 0
}

// otherEnd asks for one socket, because /proc/net/tcp would list thousands.
func (c *Conn) otherEnd() (answer diagAnswer, known bool) {
	ours, _ := c.conn.LocalAddr().(*net.TCPAddr)
	theirs, _ := c.conn.RemoteAddr().(*net.TCPAddr)
	if ours == nil || theirs == nil {
		return answer, false
	}
	answer, err := diagnose(requestFor(theirs, ours))
	// If there is no such connection, the kernel may describe a listener.
	return answer, err == nil && answer.Header.Type == unix.SOCK_DIAG_BY_FAMILY && answer.State == unix.BPF_TCP_ESTABLISHED
}

func requestFor(socket, peer *net.TCPAddr) *diagRequest {
	r := &diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, ID: socketID{Cookie: math.MaxUint64}} // any cookie
	r.Header = unix.NlMsghdr{Len: uint32(binary.Size(r)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	if socket.IP.To4() != nil {
		r.Family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(r.ID.Port[:], socket.AddrPort().Port())
	binary.BigEndian.PutUint16(r.ID.PeerPort[:], peer.AddrPort().Port())
	copy(r.ID.Address[:], socket.AddrPort().Addr().Unmap().AsSlice())
	copy(r.ID.PeerAddress[:], peer.AddrPort().Addr().Unmap().AsSlice())
	return r
}

// diagnose never waits: the kernel answers during the write.
func diagnose(request *diagRequest) (answer diagAnswer, err error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return answer, err
	}
	defer unix.Close(fd)
	message, _ := binary.Append(nil, binary.NativeEndian, request) // its size is fixed
	if _, err := unix.Write(fd, message); err != nil {
		return answer, err
	}
	message = make([]byte, binary.Size(answer))
	n, err := unix.Read(fd, message)
	if err == nil {
		_, err = binary.Decode(message[:n], binary.NativeEndian, &answer)
	}
	return answer, err
}
