package e2e

import (
	"bytes"
	"context"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// network is a proxy between a browser and a server. It can drop connections without
// closing them, as if the computer slept.
type network struct {
	ln     net.Listener
	server string

	mu      sync.Mutex // guards all fields below
	flow    *sync.Cond // signals changes of blocked and closed
	blocked bool       // requests for a WebSocket wait
	links   []*link
	closed  bool
}

// link is one connection through the proxy.
type link struct {
	browser, server net.Conn
	lost            bool // no more bytes pass
}

// proxy puts a network in front of the page of s.
func (s *server) proxy() *network {
	s.t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	n := &network{ln: ln, server: s.pages}
	n.flow = sync.NewCond(&n.mu)
	var running sync.WaitGroup
	running.Go(func() { n.accept(&running) })
	s.pages = ln.Addr().String()
	s.t.Cleanup(func() {
		ln.Close()
		n.mu.Lock()
		n.closed = true
		for _, l := range n.links {
			l.browser.Close()
			l.server.Close()
		}
		n.flow.Broadcast()
		n.mu.Unlock()
		running.Wait()
	})
	return n
}

func (n *network) accept(running *sync.WaitGroup) {
	for {
		browser, err := n.ln.Accept()
		if err != nil {
			return
		}
		running.Go(func() {
			server, err := net.Dial("tcp", n.server)
			if err != nil {
				browser.Close()
				return
			}
			l := &link{browser: browser, server: server}
			n.mu.Lock()
			n.links = append(n.links, l)
			n.mu.Unlock()
			running.Go(func() { n.forward(l, server, browser) })
			n.forward(l, browser, server)
		})
	}
}

// wait waits until new WebSockets are allowed.
func (n *network) wait() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for n.blocked && !n.closed {
		n.flow.Wait()
	}
}

// forward copies bytes until one end closes.
func (n *network) forward(l *link, to, from net.Conn) {
	buf := make([]byte, 16<<10)
	for {
		k, err := from.Read(buf)
		n.mu.Lock()
		lost := l.lost
		n.mu.Unlock()
		switch {
		case lost && err == nil:
			continue
		case lost:
			return
		case err != nil:
			to.Close()
			return
		}
		if bytes.HasPrefix(buf[:k], []byte("GET /ws ")) {
			n.wait()
		}
		if _, err := to.Write(buf[:k]); err != nil {
			from.Close()
			return
		}
	}
}

// drop loses all present connections without closing them.
func (n *network) drop() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range n.links {
		l.lost = true
	}
}

// disconnect closes all connections at both ends.
func (n *network) disconnect() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range n.links {
		l.browser.Close()
		l.server.Close()
	}
}

// block holds requests for a WebSocket back, or lets them through again.
func (n *network) block(blocked bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.blocked = blocked
	n.flow.Broadcast()
}

// notice closes the server's ends of lost connections, as its failed pings would.
func (n *network) notice() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range n.links {
		if l.lost {
			l.server.Close()
		}
	}
}

// TestSleep drops the connection without closing it. The page notices that, shows each
// message once, and gets its name back when the server has noticed it too.
//
// Rules: X-8
func TestSleep(t *testing.T) {
	t.Parallel() // it waits for a timeout, and needs no focus
	s := serve(t, "--spam-rate", "0")
	direct := s.dial()
	n := s.proxy()
	tb := s.open(1280, 800)
	tb.logIn("alice")
	direct.lines(0, 10)
	tb.waitText("line 9")
	n.drop()
	direct.lines(10, 20)
	tb.waitState("claiming") // the page has a new connection, but the server still has alice
	tb.waitText("line 19")
	direct.lines(20, 30)
	n.notice()
	tb.waitState("authorized")
	tb.waitText("line 29")
	if got, want := tb.numbered("line"), count("line", 30); !slices.Equal(got, want) {
		t.Errorf("the log has %q", got)
	}
}

// TestFreeze freezes the page, as phones do in the background. Nobody can send it a private
// message then, because the browser would lose it. Later the page has its name and all public
// messages.
func TestFreeze(t *testing.T) {
	s := serve(t)
	bob := s.user("bob")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	bob.request("msg hello", "msgok 1")
	tb.waitText("hello")
	set := func(state page.SetWebLifecycleStateState) {
		tb.do(chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
			_, err := cdp.Call(ctx, t, page.SetWebLifecycleState, page.SetWebLifecycleStateParams{State: state})
			return err
		}))
	}
	set(page.SetWebLifecycleStateStateFrozen)
	users := ""
	for end := time.Now().Add(patience); users != "users bob"; users = bob.expect("users ") {
		if time.Now().After(end) {
			t.Fatalf("the frozen page is still a member: %s", users)
		}
		bob.send("users")
	}
	bob.request("privmsg alice can you read this?", "msgerr incorrect recipient")
	bob.request("msg where is alice?", "msgok 0")
	set(page.SetWebLifecycleStateStateActive)
	tb.wait(`document.title === "(1) parley"`) // the browser still hides the page
	bob.request("privmsg alice welcome back", "msgok 1")
	tb.wait(`document.title === "(2) parley"`)
}
