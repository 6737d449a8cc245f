package conform_test

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
)

// A server that gets a processor late still reads each part alone, so luck does not hide its mistake.
func TestLateReaderGetsEachPart(t *testing.T) {
	for listen, host := range map[string]string{"127.0.0.1:0": "127.0.0.1", ":0": "127.0.0.1", "[::1]:0": "::1"} {
		t.Run(listen, func(t *testing.T) {
			ln, err := net.Listen("tcp", listen)
			if err != nil {
				t.Skip("NOT RUN:", err)
			}
			defer ln.Close()
			go func() {
				for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
					go quoteFirstReadLate(conn)
				}
			}()
			_, port, _ := net.SplitHostPort(ln.Addr().String())
			opts := conform.Options{Address: net.JoinHostPort(host, port), Once: true}
			result := runWith(t.Context(), t, opts, check("parts", func(t *conform.ServerT) {
				p := t.Dial("alice")
				p.SendParts("he", "lp\n")
				p.ExpectLine(`"he"`)
			})).Results[0]
			if result.Status != conform.Passed {
				t.Error(result.Status, result.Message)
			}
		})
	}
}

func quoteFirstReadLate(conn net.Conn) {
	defer conn.Close()
	<-time.After(4 * conform.Gap)
	read := make([]byte, 100)
	n, err := conn.Read(read)
	fmt.Fprintf(conn, "%q\n", read[:n])
	for err == nil {
		_, err = conn.Read(read)
	}
}

// A program may leave a part unread, for example with MSG_PEEK. It still gets the others.
func TestPartsNeedNoReader(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	opts := conform.Options{Address: ln.Addr().String(), Limit: time.Minute}
	result := runWith(t.Context(), t, opts, check("parts", func(t *conform.ServerT) {
		t.Dial("alice").SendParts("h", "e", "l", "p\n")
	})).Results[0]
	if result.Status != conform.Passed {
		t.Error(result.Status, result.Message)
	}
}

// A check begins when the program accepts, and not when its system does. Otherwise a slow start would hide a
// greeting, or that the program ends after one client.
func TestChecksWaitForTheFirstAccept(t *testing.T) {
	program := newFake(t, func(net.Conn) bool { return false })
	program.drowsy = 4 * conform.Gap
	result := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, check("first", func(t *conform.ServerT) {
		if t.Dial("alice").AwaitsAccept() {
			t.Skip("the program has not accepted alice")
		}
	})).Results[0]
	if result.Status != conform.Passed {
		t.Error(result.Status, result.Message)
	}
}

// The check's hint is about the missing line, which a server without threads has never had a chance to send.
func TestMissingLineNamesAMissingAccept(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	opts := conform.Options{Address: ln.Addr().String(), Timeout: conform.Gap, Once: true}
	result := runWith(t.Context(), t, opts, check("line", func(t *conform.ServerT) { t.Dial("bob").ExpectLine("hello") })).Results[0]
	if result.Kind != conform.Timeout || !strings.Contains(result.Message, "has not accepted") {
		t.Error(result.Kind, result.Message)
	}
}
