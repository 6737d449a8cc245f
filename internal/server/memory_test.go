package server_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"parley/internal/server"
)

// The default is a third of the machine's memory, or less in a cgroup that has a limit.
func TestDefaultMemoryLimit(t *testing.T) {
	machine, err := memlimit.FromSystem()
	if err != nil {
		t.Skip("this system does not tell how much memory it has")
	}
	if got := server.DefaultMemoryLimit(); got <= 0 || got > int(machine/3) {
		t.Errorf("%d of %d bytes", got, machine)
	}
}

// A flood of messages to inboxes stays within the limit, and the log and the metrics
// tell of it. Each inbox keeps the newest messages, in order.
//
// Rules: P-54, P-74
func TestMemoryLimit(t *testing.T) {
	var log bytes.Buffer // read when the server has stopped
	opts := options()
	opts.SpamRate = 0
	opts.Admin = "127.0.0.1:0"
	opts.MemoryLimit = 32 << 20
	opts.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	const members, messages = 25, 60
	srv, addrs := start(t, opts)
	talker := join(t, addrs["chat"])
	var inSync []*peer
	for range members {
		p := join(t, addrs["chat"])
		p.expect("sync", "modeok")
		inSync = append(inSync, p)
	}
	padding := strings.Repeat("x", 16_000)
	for i := range messages { // nearly a MiB for each
		talker.expect(fmt.Sprintf("msg %d %s", i, padding), fmt.Sprintf("msgok %d", members))
	}
	var text string
	value := func(metric string) int { return valueIn(t, text, metric) }
	for { // the last message may have been too much
		_, text = get(t, addrs["admin"], "/metrics")
		if value("parley_held_bytes") <= value("parley_held_limit_bytes") {
			break
		}
	}
	kept := 0
	for _, p := range inSync {
		n, err := strconv.Atoi(strings.TrimPrefix(p.ask("inbox"), "inbox "))
		if err != nil || n == 0 {
			t.Fatalf("%d messages in an inbox, %v", n, err)
		}
		for i := messages - n; i < messages; i++ {
			if got, want := p.line(), fmt.Sprintf("msg Anonymous1 %d ", i); !strings.HasPrefix(got, want) {
				t.Fatalf("got %.40q, want %q", got, want)
			}
		}
		kept += n
	}
	if dropped := value("parley_memory_drops_total"); dropped == 0 || dropped+kept != members*messages {
		t.Errorf("%d messages dropped and %d kept of %d", dropped, kept, members*messages)
	}
	srv.Close()
	if got := log.String(); !strings.Contains(got, "memory limit reached") || strings.Count(got, "\n") > 10 {
		t.Errorf("the log:\n%s", got)
	}
}

// A crowd that asks for long pages gets shorter ones, instead of being disconnected.
//
// Rules: P-74, X-6
func TestCrowdGetsShorterPages(t *testing.T) {
	opts := options()
	opts.SpamRate, opts.Admin, opts.MemoryLimit, opts.WriteTimeout = 0, "127.0.0.1:0", 32<<20, time.Hour
	_, addrs := start(t, opts)
	talker := join(t, addrs["chat"])
	const messages = 70
	for i := range messages {
		talker.expect(fmt.Sprintf("msg %d %s", i, strings.Repeat("x", 16_000)), "msgok 0")
	}
	pages := make(map[*peer]int)
	for range 40 { // their pages are four times what the server may hold
		p := join(t, addrs["chat"])
		pages[p], _ = strconv.Atoi(strings.TrimPrefix(p.ask("history"), "history "))
	}
	short := 0
	for p, n := range pages {
		if n == 0 {
			t.Fatal("a page has no message")
		} else if n < 65 {
			short++
		}
		for i := messages - n; i < messages; i++ {
			if got, want := p.line(), fmt.Sprintf(" msg Anonymous1 %d ", i); !strings.Contains(got, want) {
				t.Fatalf("got %.80q, want %q", got, want)
			}
		}
	}
	_, text := get(t, addrs["admin"], "/metrics")
	if counted := valueIn(t, text, "parley_memory_shortened_total"); counted < short || short == len(pages) {
		t.Errorf("%d of %d pages are short, and %d are counted", short, len(pages), counted)
	}
}

// Inboxes that fill slowly lose no message without a warning.
//
// Rules: P-74
func TestSlowLossesAreLogged(t *testing.T) {
	var log bytes.Buffer // read when the server has stopped
	opts := options()
	opts.SpamRate, opts.MemoryLimit = 0, 32<<20
	opts.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	const members = 230
	srv, addrs := start(t, opts)
	talker := join(t, addrs["chat"])
	for range members {
		join(t, addrs["chat"]).expect("sync", "modeok")
	}
	for range 1000 {
		talker.expect("msg hello", fmt.Sprint("msgok ", members))
	}
	srv.Close()
	if got := log.String(); !strings.Contains(got, "memory limit reached") {
		t.Errorf("the log:\n%s", got)
	}
}

// valueIn returns the value of a metric in the answer of /metrics.
func valueIn(t *testing.T, text, metric string) int {
	t.Helper()
	found := regexp.MustCompile(`(?m)^` + metric + ` (\S+)$`).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("no %s", metric)
	}
	n, err := strconv.ParseFloat(found[1], 64)
	if err != nil {
		t.Fatal(err)
	}
	return int(n)
}

// Short messages become one entry of an outbox, also if their senders use different ports. An entry
// for each would be larger than the message, and would count for each member that is behind.
//
// Rules: P-74
func TestMessagesFromAllPortsShareEntries(t *testing.T) {
	opts := options()
	opts.SpamRate, opts.InboxLimit, opts.Admin, opts.Web = 0, 1, "127.0.0.1:0", "127.0.0.1:0"
	_, addrs := start(t, opts)
	join(t, addrs["chat"]) // reads nothing
	talker, visitor := join(t, addrs["chat"]), browse(t, addrs["web"])
	talker.expect("sync", "modeok")
	visitor.say("sync\n")
	visitor.hear("modeok\n")
	for range 50 { // more than the kernel takes
		talker.expect("msg "+strings.Repeat("x", 16_000), "msgok 2")
	}
	heldAfter := func(pairs int) int {
		for range pairs {
			talker.expect("msg a", "msgok 2")
			visitor.say("msg b\n")
			visitor.hear("msgok 2\n")
		}
		_, text := get(t, addrs["admin"], "/metrics")
		return valueIn(t, text, "parley_held_bytes")
	}
	if before, after := heldAfter(1), heldAfter(500); after > before+10_000 {
		t.Errorf("1,000 short messages raise the held bytes from %d to %d", before, after)
	}
}
