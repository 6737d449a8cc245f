package chat_test

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"
)

// wrong is a small chat server, with or without a flaw. Without one, it is like a
// student's server: it has no sync mode, and if the assignment leaves something open, it
// differs from parley.
type wrong struct {
	flaw     string
	listener net.Listener
	running  sync.WaitGroup

	mu     sync.Mutex // guards all below
	guests []*guest
	given  int
	recent []time.Time // messages of all clients, for one flaw
	stuck  bool        // a lock is never released
	listed bool        // users has been answered
	swept  bool        // a client with a login has left, just in time for a sweep
	kept   map[string][]string
}

type guest struct {
	conn net.Conn
	out  chan string
	sent chan struct{} // closed when everything from out has been written

	name, mode   string
	authorized   bool
	spoke        bool
	gone         bool
	inbox        []string
	recent       []time.Time
	blockedUntil time.Time

	nextName string // see late-effect
	helps    int    // see help-from-a-map
}

// block is how long servers block for spam. Checks must do their work within a part of it, also
// on a busy machine.
const block = 4 * time.Second

func startWrong(t *testing.T, flaw string) (address string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := &wrong{flaw: flaw, listener: ln, kept: make(map[string][]string)}
	w.running.Go(func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			if flaw == "stranger" {
				<-time.After(80 * time.Millisecond) // P-12 allows that
			}
			g := w.enter(conn)
			w.running.Go(func() { g.write() })
			w.running.Go(func() { w.serve(g) })
		}
	})
	t.Cleanup(func() { w.die(); w.running.Wait() })
	return ln.Addr().String()
}

// die ends everything, as if the program had crashed.
func (w *wrong) die() {
	w.listener.Close()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, g := range w.guests {
		g.conn.Close()
	}
}

func (w *wrong) enter(conn net.Conn) *guest {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.given++
	g := &guest{conn: conn, out: make(chan string, 1<<14), sent: make(chan struct{}), name: fmt.Sprintf("user%d", w.given)}
	if w.flaw == "space-before-a-hash" {
		g.name = fmt.Sprintf("Guest a%de", w.given)
	}
	if w.flaw == "greets-and-announces-connections" {
		g.out <- "Welcome"
	}
	if w.flaw == "greets-late-and-announces-connections" {
		if w.given > 4 { // after no-greeting, a notice overtakes each greeting
			g.out <- "user0 has joined"
		}
		g.out <- "Welcome"
	}
	if strings.HasSuffix(w.flaw, "announces-connections") {
		for _, other := range w.guests {
			other.out <- g.name + " has joined"
		}
	}
	w.guests = append(w.guests, g)
	isCarol := func(other *guest) bool { return strings.HasPrefix(other.name, "carol") }
	if w.flaw == "hundred" && len(w.guests) > 100 || w.flaw == "full-after-carol" && slices.ContainsFunc(w.guests, isCarol) {
		conn.Close()
	}
	return g
}

func (g *guest) write() {
	defer close(g.sent)
	for line := range g.out {
		if _, err := fmt.Fprintf(g.conn, "%s\n", line); err != nil {
			for range g.out { // nobody reads it any more
			}
		}
	}
}

func (w *wrong) serve(g *guest) {
	lines := bufio.NewScanner(g.conn)
	lines.Buffer(nil, 1<<18)
	if w.flaw == "dies-at-a-long-line" {
		lines.Buffer(nil, 1<<10) // one read is enough, so a busy machine cannot delay the end
	}
	var line string
	for lines.Scan() {
		line = strings.TrimSpace(lines.Text())
		if w.flaw == "drops-its-queue" && strings.Contains(line, "last words") {
			break
		}
		if w.flaw == "dies-at-garbage" && !utf8.ValidString(line) {
			w.die()
		}
		if strings.HasSuffix(w.flaw, "at-letters") && strings.ContainsFunc(line, func(r rune) bool { return r > '~' }) {
			if w.flaw == "deaf-at-letters" {
				io.Copy(io.Discard, g.conn)
			}
			break
		}
		if w.flaw == "slow" {
			<-time.After(110 * time.Millisecond)
		}
		w.mu.Lock()
		answer := w.answer(g, line)
		if kind, start, _ := strings.Cut(w.flaw, "-after-"); trailers[kind] != "" && strings.HasPrefix(answer, start) {
			word := strings.Map(func(r rune) rune { return 'a' + r%26 }, g.name) // differs for each name
			answer += strings.NewReplacer("NAME", g.name, "WORD", word).Replace(trailers[kind])
		}
		if w.flaw == "blank-after-arguments" && strings.HasPrefix(answer, "cmderr") && strings.Contains(line, " ") {
			answer += "\n"
		}
		if answer != "" || w.flaw == "empty-msgok" {
			g.out <- answer
		}
		if command, ok := strings.CutPrefix(w.flaw, "error-after-"); ok && strings.HasPrefix(line, command) && !strings.Contains(answer, "err") {
			g.out <- "cmderr command not supported"
		}
		if command, ok := strings.CutPrefix(w.flaw, "no-break-after-"); ok && strings.HasPrefix(line, command+" ") && !strings.HasPrefix(answer, "cmderr") {
			g.out <- "cmderr command not supported"
		}
		if text, ok := strings.CutPrefix(line, "msg "); ok && w.flaw == "copy-after-msg" {
			g.out <- "You: " + text
		} else if ok && w.flaw == "signed-copy-after-msg" {
			g.out <- g.name + ": " + text
		}
		if w.flaw == "accepts-private-twice" && strings.HasPrefix(line, "privmsg") && answer == "msgok 1" {
			g.out <- answer
		}
		w.mu.Unlock()
	}
	if w.flaw == "dies-at-a-long-line" && errors.Is(lines.Err(), bufio.ErrTooLong) {
		w.die()
	}
	w.mu.Lock()
	late := w.flaw == "inbox-holds-the-name" && len(g.inbox) > 0 || w.flaw == "inbox-and-long-line-holds-the-name" && len(line) > 16384
	late = late || w.flaw == "keeps-silent-resets" && line == "" && lines.Err() != nil
	if w.flaw == "sweeps" && g.authorized {
		late, w.swept = w.swept, true
	}
	w.mu.Unlock()
	if late {
		<-time.After(3 * time.Second)
	}
	leave := func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.guests = slices.DeleteFunc(w.guests, func(other *guest) bool { return other == g })
		if w.flaw == "says-goodbye" {
			g.out <- "Goodbye, " + g.name
		}
		close(g.out)
		if w.flaw == "announces-departures" || w.flaw == "announces-logouts" && g.authorized {
			for _, other := range w.guests {
				other.out <- g.name + " has left"
			}
		}
	}
	w.mu.Lock()
	g.gone = true
	w.kept[g.name] = g.inbox
	w.mu.Unlock()
	if w.flaw == "ends-with-another" {
		w.running.Add(1)
		time.AfterFunc(50*time.Millisecond, func() { defer w.running.Done(); leave() })
	} else {
		leave()
		<-g.sent
	}
	g.conn.Close()
}

func (w *wrong) answer(g *guest, line string) string {
	command, argument, _ := strings.Cut(line, " ")
	g.spoke = true
	if w.flaw == "begins" && strings.HasPrefix(command, "msg") {
		command = "msg"
	}
	if w.flaw == "blocks-commands" && time.Now().Before(g.blockedUntil) {
		return "msgerr spam"
	}
	if w.flaw == "counts-lines" || w.flaw == "counts-help" && command == "help" {
		g.recent = append(g.recent, time.Now())
	}
	switch {
	case w.stuck:
		return ""
	case command == "help" && w.flaw == "no-help":
		return ""
	case (command == "help" || command == "dance") && w.flaw == "no-help-and-no-refusal":
		return ""
	case command == "help" && strings.HasPrefix(w.flaw, "own-help"):
		return "Commands: login msg privmsg users help"
	case command == "help" && w.flaw == "help-from-a-map":
		names := []string{"login", "msg", "privmsg", "users", "help", "joke"}
		g.helps++
		first := g.helps % len(names)
		return "supported " + strings.Join(slices.Concat(names[first:], names[:first]), " ")
	case command == "help" && strings.HasPrefix(w.flaw, "short-help"):
		return "supported msg help"
	case w.flaw == "short-help-of-few-commands" && command != "msg":
		return "cmderr command not supported"
	case command == "help":
		return "supported login msg privmsg users help joke"
	case command == "joke" && w.flaw != "bare":
		return "joke There are 10 kinds of people."
	case command == "users":
		return w.users()
	case command == "login" && w.flaw == "strips-letters":
		return w.login(g, strings.TrimLeft(line, "login "))
	case command == "login":
		return w.login(g, argument)
	case command == "msg" && argument != "":
		return w.say(g, argument)
	case command == "privmsg":
		return w.whisper(g, argument)
	case strings.HasPrefix(w.flaw, "inbox"):
		return w.sync(g, command)
	case w.flaw == "own-help-and-hint":
		return "cmderr command not supported\nTry help."
	case w.flaw == "latin-1":
		return "cmderr kommandoen st\xf8ttes ikke"
	}
	return "cmderr command not supported"
}

func (w *wrong) users() string {
	var names []string
	for _, g := range w.guests {
		names = append(names, g.name)
	}
	if w.flaw == "stranger" && w.listed { // joins right after the first list, and stays
		names = append(names, "stranger")
	}
	w.listed = true
	slices.Sort(names)
	if w.flaw == "space-after-each-name" {
		names = append(names, "")
	}
	if w.flaw == "users-in-brackets" {
		return "users [" + strings.Join(names, ", ") + "]"
	}
	return "users " + strings.Join(names, " ")
}

func (w *wrong) find(name string) *guest {
	for _, g := range w.guests {
		if g.name == name && !g.gone {
			return g
		}
	}
	return nil
}

func (w *wrong) login(g *guest, name string) string {
	switch {
	case name == "" || strings.Contains(name, " ") || w.flaw == "no-names" || w.flaw == "short-names" && len(name) > 12,
		strings.HasPrefix(w.flaw, "hint-") && strings.Contains(name, "_"):
		return "loginerr incorrect username format"
	case w.find(name) != nil:
		return "loginerr username already in use"
	}
	g.authorized = true
	switch w.flaw {
	case "late-effect": // only with the next login, because a busy machine would outlast a timer
		g.name, g.nextName = cmp.Or(g.nextName, g.name), name
		return "loginok"
	case "announces-logins":
		for _, other := range w.guests {
			if other != g {
				other.out <- g.name + " is now " + name
			}
		}
	case "banner-after-login":
		g.name = name
		return "loginok" + strings.Repeat("\nbe nice", 12)
	case "welcomes-logins":
		g.name = name
		return "loginok\nWelcome, " + name
	case "login-lifts":
		g.blockedUntil, g.recent = time.Time{}, nil
	case "login-resets-the-count":
		g.recent = nil
	case "inbox-by-name":
		g.inbox = append(g.inbox, w.kept[name]...)
	}
	g.name = name
	return "loginok"
}

// spams reports whether a message exceeds the limit.
func (w *wrong) spams(g *guest) bool {
	now := time.Now()
	if now.Before(g.blockedUntil) {
		return true
	}
	recent := &g.recent
	if w.flaw == "blocks-everybody" {
		recent = &w.recent
	}
	*recent = append(*recent, now)
	if w.flaw != "counts-for-ever" {
		*recent = slices.DeleteFunc(*recent, func(at time.Time) bool { return now.Sub(at) >= time.Second })
	}
	if len(*recent) > 10 && (w.flaw != "blocks-once" || g.blockedUntil.IsZero()) {
		if w.flaw != "refuses-once-more" || g.blockedUntil.IsZero() {
			g.blockedUntil = now.Add(block)
		}
		if w.flaw != "blocks-everybody" {
			*recent = nil
		}
		return w.flaw != "blocks-after-the-eleventh"
	}
	return false
}

func (w *wrong) say(g *guest, text string) string {
	refused := w.flaw != "bare" && w.spams(g)
	w.stuck = refused && w.flaw == "locks-at-spam"
	if refused && w.flaw == "limits-only-strangers" {
		return "msgerr spam, blocked for 1 s"
	}
	if refused && w.flaw != "delivers-refused" {
		return "msgerr spam"
	}
	line, n := "msg "+g.name+" "+text, 0
	if w.flaw == "repeats-the-start" {
		line += " " + text[:1]
	}
	others := slices.Clone(w.guests)
	if w.flaw == "two-orders" {
		w.sayAnyhow(g, others, line)
		return fmt.Sprintf("msgok %d", len(others)-1)
	}
	for _, other := range others {
		switch {
		case other == g:
			continue
		case other.gone && w.flaw == "ends-with-another":
			g.conn.Close()
		}
		if other.spoke || w.flaw != "counts-no-silent" {
			n++
		}
		w.deliver(other, line)
	}
	switch {
	case refused:
		return "msgerr spam"
	case w.flaw == "empty-msgok":
		return ""
	case w.flaw == "counts-one":
		return "msgok 1"
	}
	if w.flaw == "always-without-number" {
		return "msgok"
	}
	return fmt.Sprintf("msgok %d", n)
}

// sayAnyhow delivers without the lock, sometimes from the front, sometimes from the back.
func (w *wrong) sayAnyhow(g *guest, others []*guest, line string) {
	w.mu.Unlock()
	defer w.mu.Lock()
	if len(g.name)%2 == int(g.name[len(g.name)-1])%2 {
		slices.Reverse(others)
	}
	for _, other := range others {
		if other != g {
			runtime.Gosched()
			other.out <- line
		}
	}
}

func (w *wrong) deliver(g *guest, line string) {
	if g.mode == "sync" {
		g.inbox = append(g.inbox, line)
		switch {
		case len(g.inbox) > 10 && w.flaw == "inbox-of-ten":
			g.inbox = g.inbox[1:]
		case len(g.inbox) > 10 && w.flaw == "inbox-of-the-oldest":
			g.inbox = g.inbox[:10]
		case len(g.inbox) > 1000 && w.flaw == "inbox-limits-only-public" && strings.HasPrefix(line, "msg "):
			g.inbox = g.inbox[1:]
		}
		return
	}
	if w.flaw == "answers-first" {
		w.running.Add(1)
		time.AfterFunc(30*time.Millisecond, func() {
			defer w.running.Done()
			w.mu.Lock()
			defer w.mu.Unlock()
			if !g.gone {
				g.out <- line
			}
		})
		return
	}
	if !g.gone {
		g.out <- line
	}
}

func (w *wrong) whisper(g *guest, argument string) string {
	name, text, _ := strings.Cut(argument, " ")
	to := w.find(name)
	switch {
	case text == "":
		return "msgerr incorrect format"
	case !g.authorized:
		return "msgerr unauthorized"
	case w.flaw == "limits-only-strangers" && to == nil && w.spams(g):
		return "msgerr spam, blocked for 1 s"
	case to == nil || !to.authorized:
		return "msgerr incorrect recipient"
	}
	for _, other := range w.guests {
		if w.flaw == "refusal-to-strangers" && !other.authorized {
			other.out <- "msgerr unauthorized"
		}
		if other == to || w.flaw == "private-to-strangers" && !other.authorized {
			w.deliver(other, "privmsg "+g.name+" "+text)
		}
	}
	if strings.HasSuffix(w.flaw, "without-number") {
		return "msgok"
	}
	return "msgok 1"
}

func (w *wrong) sync(g *guest, command string) string {
	switch command {
	case "sync", "async":
		g.mode = command
		return "modeok"
	case "inbox":
		block := append([]string{fmt.Sprintf("inbox %d", len(g.inbox))}, g.inbox...)
		g.inbox = nil
		return strings.Join(block, "\n")
	}
	return "cmderr command not supported"
}
