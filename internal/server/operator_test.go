package server_test

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"parley/internal/control"
	"parley/internal/server"
)

func order(t *testing.T, command, target string) control.Request {
	r := control.Request{Command: command, Reason: "too loud"}
	if err := r.Target.UnmarshalText([]byte(target)); err != nil {
		t.Fatal(err)
	}
	return r
}

// lastWords expects exactly this text, and then EOF.
func lastWords(t *testing.T, conn net.Conn, want string) {
	t.Helper()
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(patience))
	if got, err := io.ReadAll(conn); string(got) != want || err != nil {
		t.Errorf("got %q (%v), want %q", got, err, want)
	}
}

// Rules: P-75, P-91
func TestKick(t *testing.T) {
	for _, nats := range []string{"", startNATS(t)} {
		opts := options()
		opts.Web, opts.Cluster.URLs, opts.Cluster.Name = "127.0.0.1:0", nats, "test"
		srv, addrs := start(t, opts)
		alice, eve, page := join(t, addrs["chat"]), join(t, addrs["chat"]), browse(t, addrs["web"])
		eve.expect("login eve", "loginok")
		eve.expect("sync", "modeok")
		page.say("login page")
		page.hear("loginok\n")

		srv.Operate(t.Context(), order(t, "kick", "eve"))
		srv.Operate(t.Context(), order(t, "kick", "page"))
		lastWords(t, eve, "cmderr kicked: too loud\n")
		page.hear("cmderr kicked: too loud\n")
		page.ends(4003)
		alice.expect("login eve", "loginok")
		alice.expect("users", "users eve")
		if r := srv.Operate(t.Context(), order(t, "why", "eve")); len(r.Sessions) != 1 || r.Sessions[0].Reason != "kicked" {
			t.Errorf("why: %+v", r)
		}
	}
}

// Rules: P-75, S-4
func TestBanOfAnAddress(t *testing.T) {
	opts := options()
	overTLS(t, &opts)
	srv, addrs := start(t, opts)
	adder := dial(t, addrs["sum"])
	adder.expect("1+1", "2")
	var class []*peer
	for range 5 {
		class = append(class, join(t, addrs["chat"]))
	}
	ban := order(t, "ban", "127.0.0.0/8")
	if r := srv.Operate(t.Context(), ban); !strings.Contains(r.Error, "--yes") {
		t.Errorf("six connections without a confirmation: %+v", r)
	}
	class[0].expect("login alice", "loginok")

	ban.Yes = true
	if r := srv.Operate(t.Context(), ban); len(r.Sessions) != 6 || !strings.Contains(r.Warning, "--bans") {
		t.Errorf("with a confirmation: %+v", r)
	}
	secure, err := ways["over TLS"].dial(t.Context(), addrs["tls"])
	if err != nil {
		t.Fatal(err)
	}
	for _, conn := range []net.Conn{class[0], class[4], dial(t, addrs["chat"]), secure} {
		lastWords(t, conn, "cmderr banned: too loud\n")
	}
	lastWords(t, adder, "error\n")
	lastWords(t, dial(t, addrs["sum"]), "error\n")

	srv.Operate(t.Context(), order(t, "unban", "127.0.0.0/8"))
	dial(t, addrs["chat"]).expect("login alice", "loginok")
}

// A banned address gets a handshake, so that it can read why. That must not keep others out.
//
// Rules: P-75
func TestBannedHandshakeHasNoPlace(t *testing.T) {
	opts := options()
	overTLS(t, &opts)
	opts.MaxConns = 1
	srv, addrs := start(t, opts)
	srv.Operate(t.Context(), order(t, "ban", "127.0.0.1"))
	dial(t, addrs["tls"]) // and never begins its handshake
	secure, err := ways["over TLS"].dial(t.Context(), addrs["tls"])
	if err != nil {
		t.Fatal(err)
	}
	lastWords(t, secure, "cmderr banned: too loud\n")
	srv.Operate(t.Context(), order(t, "unban", "127.0.0.1"))
	dial(t, addrs["chat"]).expect("login alice", "loginok")
}

func reload(t *testing.T, srv *server.Server, opts server.Options) (renewed bool) {
	t.Helper()
	renewed, err := srv.Reload(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	return renewed
}

// Each command comes over a new connection.
//
// Rules: P-76
func TestBudgetsOutlastConnections(t *testing.T) {
	const tooMany = "cmderr too many requests"
	for command, refusal := range map[string]string{
		"login eve": tooMany, "users": tooMany, "history": tooMany, "search a": tooMany, "help": "cmderr server full",
	} {
		opts := options()
		if opts.RequestRate = 1; refusal != tooMany {
			opts.ConnectRate = 1
		}
		srv, addrs := start(t, opts)
		served := 0
		for served < 100 && dial(t, addrs["chat"]).ask(command) != refusal {
			served++
		}
		if served < 10 || served == 100 {
			t.Errorf("%s: %d are served, want about 10", command, served)
		}
		opts.Exempt.Set("127.0.0.1")
		reload(t, srv, opts)
		if got := dial(t, addrs["chat"]).ask(command); got == refusal {
			t.Errorf("%s from an exempt address: %s", command, got)
		}
	}
}

// Public and private messages share one budget, however often their sender connects.
//
// Rules: P-76
func TestTextBudget(t *testing.T) {
	const tooMany = "cmderr too many requests"
	opts := options()
	srv, addrs := start(t, opts)
	opts.TextRate = 1 // so that no time in this test brings the budget back
	reload(t, srv, opts)
	bob := join(t, addrs["chat"])
	bob.expect("login bob", "loginok")
	bob.expect("msg hi", "msgok 0")
	for name, line := range map[string]string{"eve": "msg hi", "mallory": "privmsg bob hi"} {
		eve := join(t, addrs["chat"])
		eve.expect("login "+name, "loginok")
		eve.expect(line, tooMany)
	}
	opts.Exempt.Set("127.0.0.1")
	reload(t, srv, opts)
	if got := bob.ask("msg hi"); !strings.HasPrefix(got, "msgok") { // and no refused message came before it
		t.Errorf("from an exempt address: %s", got)
	}
}

// Rules: P-75
func TestReloadReachesSessions(t *testing.T) {
	opts := options()
	opts.Web = "127.0.0.1:0"
	srv, addrs := start(t, opts)
	alice := join(t, addrs["chat"])
	alice.expect("msg hi", "msgok 0")

	opts.Jokes, opts.SpamRate, opts.SpamBlock, opts.Tokens = []string{"ha"}, 1, time.Minute, []string{"open-sesame-0123"}
	reload(t, srv, opts)
	alice.expect("joke", "joke ha")
	alice.ask("msg a\nmsg b")
	if got := alice.line(); got != "msgerr spam, blocked for 60 s" {
		t.Errorf("the second message within a second: %s", got)
	}
	dial(t, addrs["chat"]).expect("joke", "cmderr token required")

	browser := dial(t, addrs["web"])
	ask := func() {
		io.WriteString(browser, "OPTIONS * HTTP/1.1\r\nHost: localhost\r\n\r\n")
		if answer, err := http.ReadResponse(browser.lines, nil); err == nil {
			answer.Body.Close()
		}
	}
	ask()

	opts.Deny.Set("127.0.0.1")
	reload(t, srv, opts)
	ask()
	io.WriteString(browser, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
	if line, err := browser.lines.ReadString('\n'); err == nil {
		t.Errorf("a connection to the page stays open: %s", line)
	}
	lastWords(t, alice, "cmderr address not allowed\n")
	lastWords(t, dial(t, addrs["chat"]), "cmderr address not allowed\n")
	if answer, err := http.ReadResponse(dial(t, addrs["web"]).lines, nil); err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusForbidden {
		t.Errorf("the page: %v, %v", answer, err)
	}
}

// A reload does not change the length of lines, so its tokens must fit into those of the start.
func TestReloadOfALongToken(t *testing.T) {
	opts := options()
	opts.MaxLine, opts.Tokens = 64, []string{strings.Repeat("x", 57)}
	srv, addrs := start(t, opts)
	longer := options()
	longer.Tokens = []string{strings.Repeat("y", 58)}
	if _, err := srv.Reload(t.Context(), longer); err == nil || !strings.Contains(err.Error(), "max-line") {
		t.Errorf("a token that nobody can send: %v", err)
	}
	dial(t, addrs["chat"]).expect("token "+opts.Tokens[0]+"\r", "tokenok")
}

func TestReloadOfACertificate(t *testing.T) {
	opts, dir := options(), t.TempDir()
	opts.TLSListen = "127.0.0.1:0"
	opts.TLSCert, opts.TLSKey = writeCertificate(t, dir, 1)
	srv, err := server.Listen(opts) // without Start, nothing else reads the files
	if err != nil {
		t.Fatal(err)
	}
	defer srv.Close()
	writeCertificate(t, dir, 2)
	if first, second := reload(t, srv, opts), reload(t, srv, opts); !first || second {
		t.Errorf("renewed: first %v, then %v", first, second)
	}
}
