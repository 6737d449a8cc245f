package e2e

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// board returns the address of the class board, as the server prints it.
func (s *server) board() string {
	s.t.Helper()
	for last := ""; ; {
		line, err := s.out.ReadString('\n')
		if err != nil {
			s.t.Fatalf("the server does not print the board's address: %v", err)
		}
		if strings.HasPrefix(last, "The class board") {
			return strings.TrimSpace(line)
		}
		last = line
	}
}

// The board shows the class at work, without names until the teacher wants them.
func TestBoard(t *testing.T) {
	s := serve(t, "--board", ":0")
	page := s.open(1280, 800)
	page.wait(`document.querySelector("#board").checkVisibility()`) // it says that the board is on
	for i, name := range []string{"maja", "jonas", "tina", "omar", "lin", "ida"} {
		c := s.dial()
		for _, line := range []string{"sync", "login " + name, "msg hello", "users", "inbox", "privmsg " + name + " psst", "joke"}[:i+2] {
			if name == "tina" {
				line += "\r"
			}
			c.send(line)
			c.in.ReadString('\n')
		}
		if name == "jonas" {
			c.send("quit")
			c.conn.Close()
		}
	}
	address := s.board()
	for name, width := range map[string]int64{"wide": 1920, "phone": 390} {
		tb := blank(t, width, 1080)
		tb.do(chromedp.Navigate(address))
		tb.wait(`document.querySelector(".ended") && document.querySelectorAll("#tiles li").length === 7`)
		tb.wait(`document.documentElement.scrollWidth <= innerWidth`)
		tb.withAxe()
		if tb.inspect("board-" + name); get[bool](tb, `document.body.innerText.includes("maja")`) {
			t.Error("the projector shows names")
		}
		tb.click("#names")
		tb.wait(`document.body.innerText.includes("maja")`)
		tb.inspect("board-names-" + name)
	}
}

// A proxy may offer the board under a path, like the chat.
func TestBoardUnderPath(t *testing.T) {
	board, err := url.Parse(serve(t, "--board", ":0").board())
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(http.StripPrefix("/board", httputil.NewSingleHostReverseProxy(board.JoinPath(".."))))
	t.Cleanup(proxy.Close)
	tb := blank(t, 1280, 800)
	tb.do(chromedp.Navigate(proxy.URL + "/board" + board.Path))
	tb.wait(`document.querySelector("#status").textContent === "0 connected"`)
}

// A program that connects again and again does not hide the others. After a restart, the board
// says why it has nothing new.
func TestBoardOfOldServer(t *testing.T) {
	s := serve(t, "--board", ":0")
	s.user("zoe")
	for range 3 {
		c := s.dial()
		c.request("joke", "joke")
		c.conn.Close()
	}
	address := s.board()
	tb := blank(t, 1280, 800)
	tb.do(chromedp.Navigate(address))
	tb.wait(`document.querySelectorAll(".ended").length === 3`)
	if get[bool](tb, `document.querySelector("#tiles li").classList.contains("ended")`) {
		t.Error("the first tile is that of an ended connection")
	}
	s.stop()
	s.flags = []string{"--board", strings.Split(address, "/")[2]}
	s.start()
	tb.wait(`document.querySelector("#status").textContent.startsWith("The server was restarted.")`)
}
