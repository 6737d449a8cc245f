package pcapng

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"sort"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"github.com/gopacket/gopacket/pcapgo"
	"github.com/gopacket/gopacket/reassembly"

	"parley/proto"
)

// Limits of the memory for segments that wait for missing ones, in pages of 1,900 bytes.
const (
	maxWaiting     = 1 << 14
	maxWaitingEach = 1 << 11
)

// Read reads a capture in the format pcapng or pcap. For each TCP connection it calls
// open, whose result receives the connection's events; nil skips the connection. Streams
// are put in order first. A capture that ends within a packet is read up to there.
func Read(r io.Reader, open func(at time.Time, route Route) Conversation) error {
	packets, err := packetsOf(r)
	if err != nil {
		return err
	}
	a := reassembly.NewAssembler(reassembly.NewStreamPool(factory(open)))
	a.MaxBufferedPagesTotal, a.MaxBufferedPagesPerConnection = maxWaiting, maxWaitingEach
	for {
		data, info, link, err := packets()
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			a.FlushAll()
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the capture: %w", err)
		}
		packet := gopacket.NewPacket(data, link, gopacket.DecodeOptions{Lazy: true, NoCopy: true})
		tcp, isTCP := packet.TransportLayer().(*layers.TCP)
		if ip := packet.NetworkLayer(); isTCP && ip != nil {
			a.AssembleWithContext(ip.NetworkFlow(), tcp, moment(info))
		}
	}
}

// packetsOf recognizes the format and returns a function that reads packets.
func packetsOf(r io.Reader) (next func() ([]byte, gopacket.CaptureInfo, layers.LinkType, error), err error) {
	in := bufio.NewReader(r)
	magic, _ := in.Peek(4)
	if len(magic) == 4 && binary.BigEndian.Uint32(magic) == 0x0a0d0d0a {
		ng, err := pcapgo.NewNgReader(in, pcapgo.NgReaderOptions{WantMixedLinkType: true, SkipUnknownVersion: true})
		if err != nil {
			return nil, fmt.Errorf("this is not a capture in the format pcapng: %w", err)
		}
		return func() ([]byte, gopacket.CaptureInfo, layers.LinkType, error) {
			data, info, err := ng.ReadPacketData()
			var link layers.LinkType
			if len(info.AncillaryData) > 0 {
				link, _ = info.AncillaryData[0].(layers.LinkType)
			}
			return data, info, link, err
		}, nil
	}
	old, err := pcapgo.NewReader(in)
	if err != nil {
		return nil, fmt.Errorf("this is not a capture: save it from Wireshark as pcapng or pcap: %w", err)
	}
	return func() ([]byte, gopacket.CaptureInfo, layers.LinkType, error) {
		data, info, err := old.ReadPacketData()
		return data, info, old.LinkType(), err
	}, nil
}

// moment is the time of a packet, for reassembly.
type moment gopacket.CaptureInfo

func (m moment) GetCaptureInfo() gopacket.CaptureInfo { return gopacket.CaptureInfo(m) }

// factory makes a stream for each connection.
type factory func(at time.Time, route Route) Conversation

// New begins a connection, whose first packet is tcp.
func (open factory) New(net, _ gopacket.Flow, tcp *layers.TCP, _ reassembly.AssemblerContext) reassembly.Stream {
	source, target := net.Endpoints()
	s := &stream{open: open, first: proto.Client, route: Route{address(source, tcp.SrcPort), address(target, tcp.DstPort)}}
	if tcp.SYN && tcp.ACK || !tcp.SYN && tcp.SrcPort < tcp.DstPort { // the capture begins later
		s.first = proto.Server
		s.route.Client, s.route.Server = s.route.Server, s.route.Client
	}
	return s
}

func address(e gopacket.Endpoint, port layers.TCPPort) netip.AddrPort {
	addr, _ := netip.AddrFromSlice(e.Raw())
	return netip.AddrPortFrom(addr, uint16(port))
}

// stream passes the events of one connection on.
type stream struct {
	open  factory // nil once it was called
	to    Conversation
	route Route
	first proto.Side // who sent the first packet
	reset [2]bool
	ended [2]bool
}

func (s *stream) side(dir reassembly.TCPFlowDirection) proto.Side {
	if dir == reassembly.TCPDirServerToClient {
		return s.first.Other()
	}
	return s.first
}

// Accept decides whether a packet belongs to the stream. A connection may begin without a
// handshake in the capture, but not with a repeated FIN or the acknowledgement after its end.
func (s *stream) Accept(tcp *layers.TCP, info gopacket.CaptureInfo, dir reassembly.TCPFlowDirection, _ reassembly.Sequence, start *bool, _ reassembly.AssemblerContext) bool {
	if s.open != nil && (tcp.SYN || len(tcp.Payload) > 0) {
		s.to = s.open(info.Timestamp, s.route)
		s.open = nil
	}
	*start = *start || !tcp.SYN
	s.reset[s.side(dir)] = tcp.RST
	return s.to != nil
}

// ReassembledSG passes on bytes that are in order, in the segments in which they came.
func (s *stream) ReassembledSG(sg reassembly.ScatterGather, ac reassembly.AssemblerContext) {
	dir, _, end, skipped := sg.Info()
	from := s.side(dir)
	at := ac.GetCaptureInfo().Timestamp
	if skipped > 0 {
		s.to.Lose(at, from, skipped)
	}
	length, _ := sg.Lengths()
	b := sg.Fetch(length)
	for begin := 0; begin < length; {
		info := sg.CaptureInfo(begin)
		// Each CaptureInfo walks through all segments that have waited, so we must not ask for each byte.
		next := begin + sort.Search(length-begin, func(n int) bool { return !sg.CaptureInfo(begin + n).Timestamp.Equal(info.Timestamp) })
		s.to.Send(info.Timestamp, from, b[begin:next])
		begin = next
	}
	if end && !s.ended[from] {
		s.ended[from] = true
		s.to.End(at, from, s.reset[from])
	}
}

// ReassemblyComplete releases the connection.
func (s *stream) ReassemblyComplete(reassembly.AssemblerContext) bool { return true }
