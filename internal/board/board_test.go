package board_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/board"
	"parley/internal/conform"
	"parley/internal/conform/zoo"
	"parley/internal/server"
	"parley/proto"
)

// state is what the page gets.
type state struct {
	Steps []string
	Tiles []struct {
		Service, Name, Alias, Last, Ended string
		Sync                              bool
		Silent, Steps                     int
		Faults                            []fault
	}
	Students []struct {
		Name, Alias string
		Steps       int
	}
	Faults []fault
}

type fault struct {
	Rule        proto.Rule
	Text        string
	Connections int
}

// get returns a file of the page.
func get(t *testing.T, b *board.Board, file string) string {
	t.Helper()
	answer := httptest.NewRecorder()
	b.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, b.Path+file, nil))
	if answer.Code != http.StatusOK {
		t.Fatalf("%s: status %d", file, answer.Code)
	}
	return answer.Body.String()
}

func look(t *testing.T, b *board.Board) (s state) {
	t.Helper()
	if err := json.Unmarshal([]byte(get(t, b, "state.json")), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

// program observes one program of the zoo.
type program struct {
	*board.Connection
	half  func() // called when it sends half a line
	ended chan<- struct{}
}

func (p program) Received(at time.Time, b []byte) {
	p.Connection.Received(at, b)
	if !bytes.HasSuffix(b, []byte("\n")) {
		p.half()
	}
}

func (p program) Ended(at time.Time, reason string) {
	p.Connection.Ended(at, reason)
	p.ended <- struct{}{}
}

// Programs with a mistake that shows on the wire light its rule, and correct ones none.
func TestZoo(t *testing.T) {
	const keys = "1\n3\nann\n4\nblåbær secret\n5\nann\nsecret\n6\n7\n8\n2\n9\n"
	for name, want := range map[string]proto.Rule{
		"correct-client":                "",
		"client-writes-crlf":            proto.P3,
		"client-writes-two-newlines":    proto.P5,
		"client-writes-latin1":          proto.P9,
		"client-adds-a-space":           proto.P13,
		"client-logs-in-twice":          proto.P22,
		"client-says-quit":              proto.P30,
		"correct-sum-client":            "",
		"sumclient-forgets-the-newline": proto.P7,
		"sumclient-sends-two-newlines":  proto.P5,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			b, ended := board.New(1<<30), make(chan struct{}, 1)
			opts := server.Defaults()
			opts.Listen, opts.Sum, opts.Web = "127.0.0.1:0", "127.0.0.1:0", server.Off
			opts.Observer = func(c server.Connection) server.Observer {
				return program{b.Connect(c.Began, c.Session, c.Service, c.Name), cancel, ended}
			}
			srv, err := server.Listen(opts)
			if err != nil {
				t.Fatal(err)
			}
			srv.Start()
			defer srv.Close()
			m, err := zoo.Find(name)
			if err != nil {
				t.Fatal(err)
			}
			address := srv.Addrs()[0].Addr.String()
			if m.Target == conform.SumClient {
				address = srv.Addrs()[1].Addr.String()
			}
			if err := m.Run(ctx, strings.NewReader(keys), io.Discard, address); err != nil && ctx.Err() == nil {
				t.Fatal(err)
			}
			<-ended
			s := look(t, b)
			switch tile := s.Tiles[0]; {
			case tile.Ended == "":
				t.Error("the tile does not say that the connection has ended")
			case want == "" && len(tile.Faults) > 0, want != "" && (len(tile.Faults) != 1 || tile.Faults[0].Rule != want):
				t.Errorf("faults %v, want only %q", tile.Faults, want)
			case name == "correct-client" && (tile.Steps != 1<<len(s.Steps)-1 || tile.Name != "ann" || !tile.Sync || tile.Last != "joke"):
				t.Errorf("%+v", tile)
			}
			if text := get(t, b, "state.json"); strings.Contains(text, "secret") {
				t.Errorf("the board shows a text: %s", text)
			}
		})
	}
}

// Programs can break one rule in different ways. The summary must not blame all for the way of the first.
func TestSummaryOfDifferentFaults(t *testing.T) {
	b := board.New(0)
	for i, line := range []string{"\x00\x05sync\n", "sync \n"} { // the first is from Java's writeUTF
		b.Connect(time.Now(), uint64(i), "chat", "Anonymous1").Received(time.Now(), []byte(line))
	}
	if got := fmt.Sprint(look(t, b).Faults); !strings.Contains(got, "P-13 for example: a command begins") {
		t.Error(got)
	}
}

// A student's steps come from all connections with the login, and stay. A tile stays for ten
// minutes after the end.
func TestStudents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := board.New(0)
		for i, pair := range [][2]string{{"sync\n", "modeok\n"}, {"joke\nsync\n", "joke ha\nmodeok\n"}} {
			c := b.Connect(time.Now(), uint64(i), "chat", "Anonymous1")
			c.Received(time.Now(), []byte(pair[0]+"login ann\nhello world\nprivmsg eve hi\n"))
			c.Sent(time.Now(), []byte(pair[1]+"log"), false)
			c.Sent(time.Now(), []byte("inok\ncmderr command not supported\nmsgerr incorrect recipient\n"), false)
			c.Ended(time.Now(), "connection_lost")
		}
		web := b.Connect(time.Now(), 3, "web", "Anonymous3")
		web.Received(time.Now(), []byte("login bob\n"))
		web.Sent(time.Now(), []byte("loginok\n"), true)
		time.Sleep(9 * time.Minute) //nolint:forbidigo // in a bubble
		s := look(t, b)
		if len(s.Tiles) != 3 || s.Tiles[1].Ended != "connection lost" || s.Tiles[1].Silent != 540 || s.Tiles[1].Alias != s.Students[0].Alias {
			t.Errorf("after 9 minutes: %+v", s)
		}
		if s.Tiles[0].Steps != 0b111 || s.Tiles[1].Steps != 0b10000101 {
			t.Errorf("steps: %b, %b", s.Tiles[0].Steps, s.Tiles[1].Steps)
		}
		if len(s.Faults) != 1 || s.Faults[0].Connections != 2 || strings.Contains(s.Faults[0].Text, "hello") {
			t.Errorf("faults: %+v", s.Faults)
		}
		time.Sleep(2 * time.Minute) //nolint:forbidigo // in a bubble
		if s = look(t, b); len(s.Tiles) != 1 || s.Tiles[0].Name != "bob" {
			t.Errorf("after 11 minutes: %+v", s.Tiles)
		}
		want := "name,connect,sync first,login,public,users,private,inbox,joke\nann,yes,yes,yes,,,,,yes\nbob,,,,,,,,\n"
		if got := get(t, b, "students.csv"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

// It does not matter where the network has cut the stream.
func TestSegments(t *testing.T) {
	talk := [][2]string{
		{"sync\n", "msg bob a message that came before the answer\nmodeok\n"},
		{"login ann\nusers\n", "loginok\nusers ann" + strings.Repeat(" Anonymous1", 100) + "\n"},
		{"inbox\n", "inbox 2\nmsg bob hi\nprivmsg bob psst\n"},
		{"history\njoke\n", "history 1\n@1 2026-11-22T16:49:00.123Z msg bob hi\njoke msg msg msg msg\n"},
	}
	for size := 1; size < 200; size++ {
		b := board.New(0)
		c := b.Connect(time.Now(), 1, "chat", "Anonymous1")
		for _, sides := range talk {
			for part := range slices.Chunk([]byte(sides[0]), size) {
				c.Received(time.Now(), part)
			}
			whole := true
			for part := range slices.Chunk([]byte(sides[1]), size) {
				ends := bytes.HasSuffix(part, []byte("\n"))
				c.Sent(time.Now(), part, whole && ends)
				whole = ends
			}
		}
		if tile := look(t, b).Tiles[0]; tile.Steps != 0b11010111 || !tile.Sync || len(tile.Faults) > 0 {
			t.Fatalf("in segments of %d bytes: %+v", size, tile)
		}
	}
}

// The memory for a client that floods the server is limited. The others are still followed.
func TestFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := board.New(0)
		flood, other := b.Connect(time.Now(), 1, "chat", "one"), b.Connect(time.Now(), 2, "chat", "two")
		for range 10_000 {
			flood.Received(time.Now(), []byte("x"))
		}
		for range 10 { // messages do not count
			other.Sent(time.Now(), []byte("history 1000\n"+strings.Repeat("@1 2026-11-22T16:49:00.123Z msg bob hi\n", 1000)), true)
		}
		other.Received(time.Now(), []byte("help\r\n"))
		s := look(t, b)
		if first := s.Tiles[0].Faults; first[len(first)-1].Rule != "" || s.Tiles[1].Faults[0].Rule != proto.P3 {
			t.Errorf("%+v", s.Tiles)
		}
	})
}

// Clients that fill the board's memory together do not blind it for the others.
func TestManyFloods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := board.New(0)
		student := b.Connect(time.Now(), 0, "chat", "one")
		for size := 200_000; size > 0; size /= 2 {
			for range 200 {
				b.Connect(time.Now(), 1, "chat", "x").Received(time.Now(), make([]byte, size))
			}
		}
		student.Received(time.Now(), []byte("joke\n"))
		student.Sent(time.Now(), []byte("joke ha\n"), true)
		if tile := look(t, b).Tiles[0]; tile.Last != "joke" || len(tile.Faults) > 0 {
			t.Errorf("%+v", tile)
		}
	})
}

// Many logins remove no student who is here, or who has shown more than a login.
func TestManyLogins(t *testing.T) {
	b := board.New(0)
	logIn := func(name string, more string) *board.Connection {
		c := b.Connect(time.Now(), 1, "chat", "x")
		c.Received(time.Now(), []byte("login "+name+"\n"+more))
		c.Sent(time.Now(), []byte("loginok\n"+more), true)
		look(t, b) // or the queue would be full
		return c
	}
	logIn("gone", "joke\n").Ended(time.Now(), "left")
	flood := logIn("x", "")
	for i := range 1100 {
		flood.Received(time.Now(), fmt.Appendf(nil, "login x%d\n", i))
		flood.Sent(time.Now(), []byte("loginok\n"), true)
	}
	logIn("here", "")
	logIn("late", "").Ended(time.Now(), "left")
	table := get(t, b, "students.csv")
	for _, name := range []string{"gone", "here", "late"} {
		if !strings.Contains(table, "\n"+name+",") {
			t.Errorf("%s is missing among %d students", name, strings.Count(table, "\n")-1)
		}
	}
}

// Each new name of a connection gets its steps. That must not remove the class that was there before.
func TestManyLoginsWithMoreSteps(t *testing.T) {
	b := board.New(0)
	gone, flood := b.Connect(time.Now(), 1, "chat", "x"), b.Connect(time.Now(), 2, "chat", "y")
	gone.Received(time.Now(), []byte("login gone\n"))
	gone.Sent(time.Now(), []byte("loginok\n"), true)
	gone.Ended(time.Now(), "left")
	flood.Received(time.Now(), []byte("joke\n"))
	flood.Sent(time.Now(), []byte("joke x\n"), true)
	for i := range 1100 {
		flood.Received(time.Now(), fmt.Appendf(nil, "login x%d\n", i))
		flood.Sent(time.Now(), []byte("loginok\n"), true)
	}
	if table := get(t, b, "students.csv"); !strings.Contains(table, "\ngone,") {
		t.Errorf("the student is missing among %d", strings.Count(table, "\n")-1)
	}
}

// Nobody sees the board without its secret.
func TestSecret(t *testing.T) {
	b := board.New(0)
	if b.Path == board.New(1<<30).Path || len(b.Path) < 20 {
		t.Errorf("the path is %s", b.Path)
	}
	for _, path := range []string{"/", "/state.json", "/students.csv", "/x/state.json", "//state.json"} {
		answer := httptest.NewRecorder()
		b.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if answer.Code == http.StatusOK {
			t.Errorf("%s: status %d", path, answer.Code)
		}
	}
}

// A line costs the board much more than its bytes, so many short ones are a flood too.
func TestFloodOfShortLines(t *testing.T) {
	b := board.New(0)
	b.Connect(time.Now(), 1, "chat", "").Received(time.Now(), bytes.Repeat([]byte("\n"), 30_000))
	if faults := look(t, b).Tiles[0].Faults; len(faults) != 1 || !strings.Contains(faults[0].Text, "more than the board") {
		t.Errorf("%+v", faults)
	}
}

// Even if the board mistakes an answer, no formula reaches the teacher's spreadsheet.
func TestOnlyNamesAreShown(t *testing.T) {
	b := board.New(0)
	c := b.Connect(time.Now(), 1, "chat", "")
	c.Received(time.Now(), []byte("login =1+1\n"))
	c.Sent(time.Now(), []byte("loginok\n"), true)
	if shown := get(t, b, "students.csv") + get(t, b, "state.json"); strings.Contains(shown, "=1") {
		t.Error(shown)
	}
}

// Rules: P-74
func TestMemoryLimit(t *testing.T) {
	const limit = 32 << 20
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	logins := func(answer string) func(*testing.T, *board.Board) {
		return func(t *testing.T, b *board.Board) {
			for range 100 {
				c := b.Connect(time.Now(), 1, "chat", "")
				c.Received(time.Now(), bytes.Repeat([]byte("login "+strings.Repeat("x", 16_000)+"\n"), 15))
				c.Sent(time.Now(), bytes.Repeat([]byte(answer), 14), false)
				look(t, b)
			}
		}
	}
	for name, flood := range map[string]func(*testing.T, *board.Board){
		"unanswered": logins(""),
		"answered":   logins(proto.LoginBadName),
		"connections": func(_ *testing.T, b *board.Board) {
			for range 30_000 {
				b.Connect(time.Now(), 1, "chat", "").Ended(time.Now(), "left")
			}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			b, before := board.New(limit), heap()
			student := b.Connect(time.Now(), 0, "chat", "")
			if flood(t, b); heap()-before > limit/8 {
				t.Errorf("%s: the board holds %d bytes", name, heap()-before)
			}
			student.Received(time.Now(), []byte("joke\n"))
			if tile := look(t, b).Tiles[0]; tile.Last != "joke" {
				t.Errorf("%s: %+v", name, tile)
			}
		})
	}
}
