package chat_test

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"parley/internal/conform"
	"parley/proto"
)

// The answer to the check's own help is not a third answer to a split line.
func TestSplitCountsAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := func(context.Context, string) (net.Conn, error) {
			here, there := net.Pipe()
			go func() {
				read := make([]byte, 1000)
				for n, err := there.Read(read); err == nil; n, err = there.Read(read) {
					answer := proto.CmdUnsupported
					if string(read[:n]) == "help\n" {
						answer = proto.HelpAnswer
					}
					io.WriteString(there, answer)
				}
			}()
			return here, nil
		}
		results := run(t, aboutLines(), conform.Options{Dial: dial, Only: []string{"cut-unknown"}, Once: true, Workers: 1}).Results
		i := slices.IndexFunc(results, func(r conform.Result) bool { return r.Check.ID == "cut-unknown" })
		if r := results[i]; !strings.HasPrefix(r.Cause, "it answered twice") {
			t.Errorf("%s: %s; the cause is %q", r.Check.ID, r.Message, r.Cause)
		}
	})
}
