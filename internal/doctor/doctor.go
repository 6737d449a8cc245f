// Package doctor finds out why a client cannot talk to a server.
package doctor

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"time"

	"parley/internal/errno"
	"parley/internal/explain"
	"parley/proto"
)

// Finding is one thing that was examined, with advice if it is a problem.
type Finding struct {
	Problem bool   `json:"problem"`
	Text    string `json:"text"`
	Advice  string `json:"advice,omitempty"`
}

// Options say what to examine.
type Options struct {
	Host    string
	Port    string
	Name    string        // if set, whether the server accepts it
	Timeout time.Duration // for each step
}

// examination collects findings.
type examination struct {
	opts     Options
	findings []Finding
}

func (x *examination) fine(format string, args ...any) {
	x.findings = append(x.findings, Finding{Text: fmt.Sprintf(format, args...)})
}

func (x *examination) problem(advice, format string, args ...any) {
	x.findings = append(x.findings, Finding{Problem: true, Text: fmt.Sprintf(format, args...), Advice: advice})
}

// Examine looks for the reason why a client does not reach a chat server. It begins with
// the name of the host and stops at the first step that makes others useless.
func Examine(ctx context.Context, opts Options) []Finding {
	x := &examination{opts: opts}
	reached := x.reach(ctx, x.resolve(ctx))
	if !reached.IsValid() {
		return x.findings
	}
	if x.speaks(ctx, reached) && opts.Name != "" {
		x.login(ctx, reached)
	}
	return x.findings
}

// resolve returns the addresses of the host.
func (x *examination) resolve(ctx context.Context) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, x.opts.Timeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", x.opts.Host)
	if err != nil {
		x.problem("check the spelling, or use the server's IP address", "the host name %s is unknown: %v", x.opts.Host, err)
		return nil
	}
	if _, err := netip.ParseAddr(x.opts.Host); err != nil {
		var texts []string
		for _, ip := range found {
			texts = append(texts, ip.Unmap().String())
		}
		x.fine("%s is %s", x.opts.Host, strings.Join(texts, " and "))
	}
	return found
}

// reach connects to all addresses and returns the first one that accepts.
func (x *examination) reach(ctx context.Context, addrs []netip.Addr) (reached netip.AddrPort) {
	var refused []string
	for _, ip := range addrs {
		address := net.JoinHostPort(ip.Unmap().String(), x.opts.Port)
		begin := time.Now()
		conn, err := x.dial(ctx, address)
		if err == nil {
			_ = conn.Close()
			x.fine("%s accepts connections, after %.1f ms", address, float64(time.Since(begin).Microseconds())/1000)
			if !reached.IsValid() {
				reached = netip.AddrPortFrom(ip.Unmap(), conn.RemoteAddr().(*net.TCPAddr).AddrPort().Port())
			}
			continue
		}
		timeout, _ := errors.AsType[net.Error](err)
		switch {
		case errno.IsRefused(err):
			refused = append(refused, address)
		case timeout != nil && timeout.Timeout():
			x.problem("the host is off, or a firewall drops the connection: ask who runs the server", "%s does not answer", address)
		default:
			x.problem("check the network of this computer", "%s cannot be reached: %v", address, err)
		}
	}
	for _, address := range refused {
		if reached.IsValid() {
			x.problem("some clients try this address first; let the server listen on all addresses, or connect to "+reached.Addr().String(),
				"nothing listens at %s, although the host has that address too", address)
		} else {
			x.problem("start the server, or check its port: the chat usually has 1300, the warm-up exercise 1301", "nothing listens at %s", address)
		}
	}
	return reached
}

func (x *examination) dial(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: x.opts.Timeout}).DialContext(ctx, "tcp", address)
}

// maxAnswer is how much of an answer is examined.
const maxAnswer = 1000

// ask sends a line and returns the beginning of the answer, up to a newline. It skips
// messages of others (P-40).
func (x *examination) ask(ctx context.Context, to netip.AddrPort, line string) (string, error) {
	conn, err := x.dial(ctx, to.String())
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(x.opts.Timeout))
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := io.WriteString(conn, line); err != nil {
		return "", err
	}
	for in := bufio.NewReaderSize(conn, proto.MaxServerLine); ; {
		answer, err := in.ReadSlice('\n')
		if len(answer) == 0 {
			return "", err
		}
		if l, wrong := proto.ParseServerLine(bytes.TrimSpace(answer)); wrong != nil || !l.IsMessage() {
			return string(answer[:min(len(answer), maxAnswer)]), nil
		}
	}
}

// exclusions has advice for the lines with which a server refuses a whole connection.
var exclusions = map[string]string{
	proto.CmdServerFull:    "end earlier runs of your program, or try again later (P-72)",
	proto.CmdBanned:        "ask its operator, or wait until the ban ends (P-75)",
	proto.CmdNotAllowed:    "ask its operator from which networks you may connect (P-75)",
	proto.CmdTokenRequired: "ask its operator for the access token, and use --token-file (X-12)",
	proto.CmdTokenNeedsTLS: "ask its operator for the access token, and use --tls and --token-file (X-13)",
}

// speaks finds out what protocol the server speaks, and reports whether it is the chat.
func (x *examination) speaks(ctx context.Context, to netip.AddrPort) bool {
	answer, err := x.ask(ctx, to, "help\n")
	who := ""
	if program := listener(to); program != "" {
		who = " (" + program + ")"
	}
	end := lineEnd(answer)
	answer = strings.TrimSpace(answer)
	line, parsed := proto.ParseServerLine([]byte(answer))
	switch advice := exclusions[proto.WithoutDetails(answer)]; {
	case advice != "":
		x.problem(advice, "a chat server does not admit you%s: %s", who, proto.Visible(answer))
	case parsed == nil && (line.Kind == proto.Commands || line.Kind == proto.CmdRefused):
		x.fine("a chat server answers%s: %s", who, proto.Visible(answer))
		if end != "" {
			x.problem("clients wait for the line to end, or misread it; the server must end each line with \\n alone (P-2)",
				"its answer %s", end)
		}
		return true
	case answer == "error":
		x.problem("connect to port 1300 for the chat", "this is the warm-up's server%s, not the chat", who)
	case strings.HasPrefix(answer, "HTTP/"):
		x.problem("use the port of the chat, usually 1300, not that of the page", "a web server answers%s", who)
	case x.speaksTLS(ctx, to):
		x.problem("connect with TLS, or to the port without it, usually 1300", "the server%s speaks TLS", who)
	case err != nil && answer == "":
		x.problem("it may serve one client at a time, or wait for something; look at what it prints",
			"the server%s accepts the connection but does not answer help: %v", who, err)
	default:
		x.problem("another program has this port, or the server breaks the protocol, such as with a greeting (P-14)", "something else answers%s: %s", who, proto.Visible(answer))
	}
	return false
}

// lineEnd says what is wrong with the end of an answer, if anything is.
func lineEnd(answer string) string {
	switch {
	case strings.HasSuffix(answer, "\r\n"):
		return "ends with \\r\\n"
	case !strings.HasSuffix(answer, "\n") && len(answer) < maxAnswer:
		return "has no newline at its end"
	}
	return ""
}

func (x *examination) speaksTLS(ctx context.Context, to netip.AddrPort) bool {
	conn, err := x.dial(ctx, to.String())
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(x.opts.Timeout))
	return tls.Client(conn, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(ctx) == nil //nolint:gosec // nothing is sent over it
}

// login tries the name.
func (x *examination) login(ctx context.Context, to netip.AddrPort) {
	answer, err := x.ask(ctx, to, "login "+x.opts.Name+"\n")
	answer = strings.TrimSpace(answer)
	switch {
	case err != nil:
		x.problem("look at what the server prints", "no answer to login: %v", err)
	case answer+"\n" == proto.LoginOK:
		x.fine("the name %s is free", x.opts.Name)
	case answer+"\n" == proto.LoginTaken:
		x.problem("end an earlier run of your program, or wait: a connection that broke can hold a name for a while",
			"somebody has the name %s", x.opts.Name)
	case proto.ValidName([]byte(x.opts.Name)):
		x.problem("look at what the server prints", "the server refuses the valid name %s: %s", x.opts.Name, proto.Visible(answer))
	default:
		x.problem("a name has 1 to 32 letters and digits", "the server refuses the name %s: %s", proto.Visible(x.opts.Name), proto.Visible(answer))
	}
}

// ExamineInput explains what a program or a shell would send: what is wrong with its line
// ends, characters and commands.
func ExamineInput(in io.Reader) (findings []Finding, err error) {
	text, err := io.ReadAll(io.LimitReader(in, 1<<20))
	if err != nil {
		return nil, err
	}
	c := explain.New(explain.Options{})
	lines := 0
	for _, e := range append(c.Receive(time.Time{}, proto.Client, text), c.End(time.Time{}, proto.Client, false)...) {
		lines++
		for _, f := range e.Findings {
			findings = append(findings, Finding{true, fmt.Sprintf("line %d, %q", lines, e.Line), fmt.Sprintf("%s (%s)", f.Text, f.Rule)})
		}
	}
	if len(findings) == 0 {
		findings = append(findings, Finding{Text: fmt.Sprintf("%d lines without a mistake", lines-1)})
	}
	return findings, nil
}
