package chat_test

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"parley/internal/conform"
	"parley/proto"
)

// checkSplits runs a check against a server that takes each read for a line. For the first lucky
// splits, it gets both parts with one read.
func checkSplits(t *testing.T, id string, lucky int32) (result conform.Result) {
	t.Helper()
	var splits atomic.Int32
	serve := func(conn net.Conn) {
		read, line := make([]byte, 1000), ""
		for n, err := conn.Read(read); err == nil; n, err = conn.Read(read) {
			line += string(read[:n])
			switch {
			case line == "help\n":
				io.WriteString(conn, proto.HelpAnswer)
			case !strings.HasSuffix(line, "\n") && splits.Add(1) <= lucky:
				continue
			default:
				io.WriteString(conn, proto.CmdUnsupported)
			}
			line = ""
		}
	}
	dial := func(context.Context, string) (net.Conn, error) {
		here, there := net.Pipe()
		go serve(there)
		return here, nil
	}
	synctest.Test(t, func(t *testing.T) {
		results := run(t, aboutLines(), conform.Options{Dial: dial, Only: []string{id}, Once: true, Workers: 1}).Results
		result = results[slices.IndexFunc(results, func(r conform.Result) bool { return r.Check.ID == id })]
	})
	return result
}

// The answer to the check's own help is not a third answer to a split line.
func TestSplitCountsAnswers(t *testing.T) {
	if r := checkSplits(t, "cut-unknown", 0); !strings.HasPrefix(r.Cause, "it answered twice") {
		t.Errorf("%s; the cause is %q", r.Message, r.Cause)
	}
}

// A server does not pass by luck because a short line has few places to split.
func TestShortLineIsSplitOften(t *testing.T) {
	if r := checkSplits(t, "cut-help", 10); !strings.HasPrefix(r.Cause, "it answered twice") {
		t.Errorf("%s: %s; the cause is %q", r.Status, r.Message, r.Cause)
	}
}
