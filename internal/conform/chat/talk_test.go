package chat_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
	"parley/internal/conform/record"
	"parley/internal/server"
)

// parley starts our own server with a short block for spam.
func parley(t *testing.T, block time.Duration, changes ...func(*server.Options)) (address string) {
	t.Helper()
	opts := server.Defaults()
	opts.Web = server.Off
	opts.Listen, opts.Sum, opts.SpamBlock = "127.0.0.1:0", server.Off, block
	for _, change := range changes {
		change(&opts)
	}
	srv, err := server.Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	srv.Start()
	t.Cleanup(srv.Close)
	return srv.Addrs()[0].Addr.String()
}

func runCommanded(t *testing.T, opts conform.Options) *conform.Report {
	t.Helper()
	checks, err := conform.Select(chat.Commanded(), &opts)
	if err != nil {
		t.Fatal(err)
	}
	report, err := conform.Run(t.Context(), conform.Server, checks, opts)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func allPassed(t *testing.T, report *conform.Report) {
	t.Helper()
	if report.Broken != "" {
		t.Error(report.Broken)
	}
	for i := range report.Results {
		if r := &report.Results[i]; r.Took > time.Second {
			t.Logf("%s took %v", r.Check.ID, r.Took)
		}
		if r := &report.Results[i]; r.Status != conform.Passed {
			t.Errorf("%s %s %s: %s; expected %s; %s", r.Check.ID, r.Status, r.Kind, r.Message, r.Expected, r.Cause)
			for _, e := range r.Events[max(0, len(r.Events)-50):] { // a check with many cases has one message for all
				t.Logf("%.150s", fmt.Sprint(e))
			}
		}
	}
}

// Our own server passes every check without a remark, at every step and in both dialects.
func TestCommandedPassOnParley(t *testing.T) {
	for _, opts := range []conform.Options{
		{Dialect: conform.DialectCourse, Step: 16},
		{Dialect: conform.DialectCourse, Step: 14},
		{Dialect: conform.DialectCourse, Step: 19},
		{Dialect: conform.DialectCourse},
		{Dialect: conform.DialectParley},
	} {
		t.Run(fmt.Sprintf("%s %d", opts.Dialect, opts.Step), func(t *testing.T) {
			opts.Address, opts.SpamBlock, opts.Seed = parley(t, block), block, uint64(time.Now().UnixNano())
			report := runCommanded(t, opts)
			t.Logf("seed %d, %d checks in %v", opts.Seed, len(report.Results), report.Took)
			allPassed(t, report)
		})
	}
}

// It also passes while other people chat, come and go.
func TestCommandedPassAmongPeople(t *testing.T) {
	address := parley(t, block)
	ctx, leave := context.WithCancel(t.Context())
	var people sync.WaitGroup
	for i := range 3 {
		people.Go(func() {
			for visit := 0; ctx.Err() == nil; visit++ {
				chatter(ctx, address, fmt.Sprintf("stranger%dx%d", i, visit))
			}
		})
	}
	defer people.Wait()
	defer leave()
	for _, dialect := range []conform.Dialect{conform.DialectCourse, conform.DialectParley} {
		allPassed(t, runCommanded(t, conform.Options{Address: address, SpamBlock: block, Dialect: dialect}))
	}
}

// Messages of other people take room in an inbox too.
func TestInboxLimitsAmongPeople(t *testing.T) {
	address := parley(t, block)
	stranger, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer stranger.Close()
	go func() {
		for lines := bufio.NewScanner(stranger); lines.Scan(); {
			if strings.Contains(lines.Text(), " long 100,") {
				_, _ = fmt.Fprintf(stranger, "msg %s\n", strings.Repeat("x", 15_000))
			}
		}
	}()
	if r := runAlone(t, "inbox-limits", conform.Options{Address: address, Dialect: conform.DialectParley}); r.Status != conform.Passed {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// chatter is one visit of a person who sends some messages, half a second apart.
func chatter(ctx context.Context, address, name string) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer conn.Close()
	go func() { _, _ = io.Copy(io.Discard, conn) }() // ignore messages from others
	for _, line := range []string{"login " + name, "msg hello", "users", "msg how are you?", "privmsg " + name + " a note"} {
		if _, err := fmt.Fprintf(conn, "%s\n", line); err != nil {
			return
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return
		}
	}
}

// Checks do not reveal before its step what students have to discover.
func TestNothingIsGivenAway(t *testing.T) {
	for _, c := range chat.Commanded() {
		text := strings.ToLower(c.ID + " " + c.Title + " " + c.Hint)
		if strings.Contains(text, "users") && c.Step < 19 || strings.Contains(text, "joke") && c.Step < conform.ExtraStep {
			t.Errorf("%s, of step %d: %s", c.ID, c.Step, text)
		}
	}
	for _, step := range []int{14, 16, 18, 19} {
		report := runCommanded(t, conform.Options{Address: parley(t, time.Second), Step: step})
		for i := range report.Results {
			for _, e := range report.Results[i].Events {
				sent := (e.Kind == record.Sent || e.Kind == record.Note)
				if sent && (step < 19 && strings.Contains(e.Data, "users") || strings.Contains(e.Data, "joke")) {
					t.Errorf("step %d, %s: %q", step, report.Results[i].Check.ID, e.Data)
				}
			}
		}
	}
}

// runAlone runs one check without those that it needs, so that it judges a wrong server
// by itself.
func runAlone(t *testing.T, id string, opts conform.Options) *conform.Result {
	t.Helper()
	for _, c := range chat.Checks() {
		if c.ID == id {
			c.Needs = nil
			report, err := conform.Run(t.Context(), conform.Server, []*conform.Check{c}, opts)
			if err != nil {
				t.Fatal(err)
			}
			return &report.Results[0]
		}
	}
	t.Fatalf("unknown check %s", id)
	return nil
}

// lateConn holds back the first message that asks for the rest of a block, until the block is over.
type lateConn struct{ net.Conn }

func (c lateConn) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "77 % of the block") {
		<-time.After(block / 4)
	}
	return c.Conn.Write(p)
}

// A message that arrives after the block counts, so ten more would begin another block.
func TestBlockEndsDuringADelay(t *testing.T) {
	opts := conform.Options{Address: parley(t, block), SpamBlock: block, Dialect: conform.DialectParley, Once: true}
	opts.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return lateConn{conn}, err
	}
	if r := runAlone(t, "spam-block-not-prolonged", opts); r.Status == conform.Failed {
		t.Error(r.Message)
	}
}
