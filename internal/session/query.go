package session

import (
	"bytes"
	"slices"

	"parley/proto"
)

// found returns the answer to a query of the history.
func (s *Session) found(a Ask, r Reply) []byte {
	if r.Err != nil {
		if !s.broken { // otherwise the peer has cancelled it
			s.stats.Unanswered.Add(1)
		}
		return []byte(proto.CmdUnsupported)
	}
	answer := shortened(a, r.Lines, s.limits.Memory.forAnswer())
	if len(answer) < len(r.Lines) {
		s.stats.Shortened.Add(1)
	}
	return answer
}

// shortened leaves out messages until the rest has at most size bytes, or is a single one.
func shortened(a Ask, answer []byte, size int) []byte {
	head, lines, _ := bytes.Cut(answer, lineFeed)
	if len(lines) <= size {
		return answer
	}
	if a.Kind == Search || a.Page.Range == proto.Since { // the best or the oldest stay
		lines = lines[:max(bytes.LastIndex(lines[:size], lineFeed), bytes.Index(lines, lineFeed))+1]
	} else {
		from := len(lines) - size - 1
		last := bytes.LastIndex(lines[:len(lines)-1], lineFeed)
		lines = lines[min(from+bytes.Index(lines[from:], lineFeed), last)+1:]
	}
	n := bytes.Count(lines, lineFeed)
	if a.Kind == Search {
		return slices.Concat(proto.AppendSearch(nil, n), lines)
	}
	return slices.Concat(proto.AppendHistory(nil, n, bytes.HasSuffix(head, []byte(" gap"))), lines)
}

var lineFeed = []byte("\n")
