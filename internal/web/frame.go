package web

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
)

// The opcodes of RFC 6455, and the flag bits of the first two bytes.
const (
	opContinuation = 0x0
	opText         = 0x1
	opBinary       = 0x2
	opClose        = 0x8
	opPing         = 0x9
	opPong         = 0xA

	finBit   = 0x80
	reserved = 0x70
	maskBit  = 0x80
)

// maxControl is the longest payload of a control frame.
const maxControl = 125

// The codes of close frames (P-91).
const (
	normalClosure  = 1000
	goingAway      = 1001
	protocolError  = 1002
	notAccepted    = 1003
	noCode         = 1005 // stands for a close frame without one
	notUTF8        = 1007
	policyViolated = 1008
	tryAgainLater  = 1013
	firstOfPrivate = 3000
	unwelcome      = 4003 // ours, after HTTP's 403
	conflict       = 4009 // ours, after HTTP's 409
	lastOfPrivate  = 4999
)

// closing is the reason why a browser's frames end: its close frame, or a breach
// of the rules. code is the code of our close frame in return.
type closing struct {
	code   int
	reason string
	polite bool // the browser has sent a close frame
}

func (c *closing) Error() string { return fmt.Sprintf("close %d %s", c.code, c.reason) }

// violation returns the closing of a browser that breaks RFC 6455.
func violation(reason string) error { return &closing{code: protocolError, reason: reason} }

// absurdLength is a length of a frame, in bytes, that only a broken client announces. All its
// further frames would pass for payload (P-91).
const absurdLength = 1 << 30

// header is the beginning of a frame.
type header struct {
	op     byte
	fin    bool // the last frame of its message
	length int64
	mask   [4]byte
}

// readHeader reads the header of a client's frame.
func readHeader(r *bufio.Reader) (h header, err error) {
	var b [8]byte
	if _, err = io.ReadFull(r, b[:2]); err != nil {
		return h, err
	}
	h.op, h.fin, h.length = b[0]&0x0F, b[0]&finBit != 0, int64(b[1]&^maskBit)
	if err := h.check(b[0], b[1]); err != nil {
		return h, err
	}
	least := int64(0)
	switch h.length {
	case 126:
		_, err = io.ReadFull(r, b[:2])
		h.length, least = int64(binary.BigEndian.Uint16(b[:])), 126
	case 127:
		_, err = io.ReadFull(r, b[:8])
		h.length, least = int64(binary.BigEndian.Uint64(b[:])), 1<<16 //nolint:gosec // the sign is checked below
	}
	switch {
	case err != nil:
		return h, err
	case h.length < 0 || h.length >= absurdLength:
		return h, violation("absurd length")
	case h.length < least: // RFC 6455, 5.2: the fewest bytes
		return h, violation("length not in its shortest form")
	}
	_, err = io.ReadFull(r, h.mask[:])
	return h, err
}

// check looks at the first two bytes of a frame.
func (h header) check(first, second byte) error {
	switch {
	case first&reserved != 0:
		return violation("reserved bits")
	case second&maskBit == 0:
		return violation("frame without a mask")
	case h.op > opBinary && h.op < opClose || h.op > opPong:
		return violation("unknown opcode")
	case h.op >= opClose && (!h.fin || h.length > maxControl):
		return violation("control frame in parts")
	}
	return nil
}

// unmask removes the mask from a piece of a payload. place is where the piece begins.
func unmask(piece []byte, mask [4]byte, place int64) {
	for i := range piece {
		piece[i] ^= mask[(place+int64(i))&3]
	}
}

// parseClose reads the payload of a close frame.
func parseClose(payload []byte) error {
	if len(payload) == 0 {
		return &closing{code: noCode, polite: true}
	}
	if len(payload) == 1 {
		return violation("half a code")
	}
	code := int(binary.BigEndian.Uint16(payload))
	switch {
	case code >= firstOfPrivate && code <= lastOfPrivate:
	case code < normalClosure || code > 1014 || code >= 1004 && code <= 1006:
		return violation("no code for a close frame")
	}
	var text utf8Check
	if !text.add(payload[2:]) || !text.whole() {
		return &closing{code: notUTF8, reason: "not UTF-8"}
	}
	return &closing{code: code, polite: true}
}

// appendHeader appends the header of a server's frame.
func appendHeader(dst []byte, op byte, fin bool, length int) []byte {
	if fin {
		op |= finBit
	}
	if length <= maxControl {
		return append(dst, op, byte(length))
	}
	return binary.BigEndian.AppendUint16(append(dst, op, 126), uint16(length)) //nolint:gosec // a frame is no longer than frameSize
}

// appendClose appends a close frame.
func appendClose(dst []byte, c *closing) []byte {
	if c.code == noCode {
		return appendHeader(dst, opClose, true, 0)
	}
	dst = appendHeader(dst, opClose, true, 2+len(c.reason))
	return append(binary.BigEndian.AppendUint16(dst, uint16(c.code)), c.reason...) //nolint:gosec // codes have four digits
}
