package sum_test

import (
	"bufio"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"parley/internal/conform"
	"parley/internal/conform/sum"
	"parley/internal/conform/zoo"
	"parley/internal/server"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// run runs checks of servers.
func run(t *testing.T, opts conform.Options) *conform.Report {
	t.Helper()
	checks, err := conform.Select(sum.ServerChecks(), &opts)
	if err != nil {
		t.Fatal(err)
	}
	report, err := conform.Run(t.Context(), conform.SumServer, checks, opts)
	if err != nil || report.Broken != "" {
		t.Fatal(err, report.Broken)
	}
	return report
}

func ofZoo(t *testing.T, name string) (address string) {
	t.Helper()
	m, err := zoo.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	server, err := m.Start(t.Context(), "127.0.0.1:0", zoo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	return server.Address
}

// Our own server passes in both dialects without a remark.
//
// Rules: S-1, S-2, S-3, S-4
func TestParleyPasses(t *testing.T) {
	opts := server.Defaults()
	opts.Web = server.Off
	opts.Listen, opts.Sum = "127.0.0.1:0", "127.0.0.1:0"
	s, err := server.Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(s.Close)
	addrs := s.Addrs()
	address := addrs[slices.IndexFunc(addrs, func(a server.Addr) bool { return a.Service == "sum" })].Addr.String()
	for _, dialect := range []conform.Dialect{conform.DialectCourse, conform.DialectParley} {
		for _, r := range run(t, conform.Options{Address: address, Dialect: dialect}).Results {
			if r.Status != conform.Passed {
				t.Errorf("%s: %s %s, %s: %s; expected %s", dialect, r.Check.ID, r.Status, r.Kind, r.Message, r.Expected)
			}
		}
	}
}

// In the dialect of the course, behaviour that the assignment leaves open causes a remark
// that describes it. A wrong sum always fails.
func TestCourse(t *testing.T) {
	for _, test := range []struct {
		mistake, check string
		want           conform.Status
		says           string
	}{
		{"sum-takes-zero", "sum-error-zero", conform.Remark, `"0+1"`},
		{"sum-overlooks-what-follows", "sum-error-signs-and-spaces", conform.Remark, `"1+2 "`},
		{"sum-runs-the-unfinished", "sum-unfinished", conform.Remark, "20+22"},
		{"sum-overflows-at-32-bits", "sum-large-numbers", conform.Failed, "-2147483648"},
		{"correct-sum-server", "sum-large-numbers", conform.Passed, ""},
		{"correct-sum-server", "sum-error-zero", conform.Passed, ""},
	} {
		t.Run(test.mistake+" "+test.check, func(t *testing.T) {
			t.Parallel()
			report := run(t, conform.Options{Address: ofZoo(t, test.mistake), Only: []string{test.check}})
			r := report.Results[len(report.Results)-1]
			if r.Check.ID != test.check || r.Status != test.want || !strings.Contains(r.Message, test.says) {
				t.Errorf("%s %s: %s; want %s, with %s", r.Check.ID, r.Status, r.Message, test.want, test.says)
			}
		})
	}
}

// If the bytes show the cause, the report explains it.
func TestCauses(t *testing.T) {
	for _, test := range []struct{ mistake, check, cause string }{
		{"sum-adds-before-the-end", "sum-cut", "answered 15: it added 12+3, a part of the request"},
		{"sum-one-read-one-request", "sum-cut", "answered 15: it added 12+3, a part of the request"},
		{"sum-one-read-one-request", "sum-two-in-one-segment", `it took "12+3\n40+2\n", the result of one read, for one request`},
		{"sum-forgets-the-second", "sum-two-in-one-segment", "it answered the first 1 of 2 requests"},
		{"sum-overflows-at-32-bits", "sum-large-numbers", "it uses 32-bit numbers"},
		{"sum-adds-in-floating-point", "sum-large-numbers", "it adds floating-point numbers"},
		{"sum-counts-in-octal", "sum-leading-zeros", "octal"},
		{"sum-keeps-the-cr", "sum-crlf", "it took the CR for a part of the number"},
		{"sum-writes-two-newlines", "sum-line-end", "it sends two newlines"},
		{"sum-shouts-errors", "sum-error", "in small letters"},
		{"sum-evaluates", "sum-error-code", "eval()"},
		{"sum-one-client-at-a-time", "sum-several-clients", "one client at a time"},
	} {
		t.Run(test.mistake+" "+test.check, func(t *testing.T) {
			t.Parallel()
			for _, r := range run(t, conform.Options{Address: ofZoo(t, test.mistake), Only: []string{test.check}}).Results {
				if r.Check.ID == test.check && !strings.Contains(r.Cause, test.cause) {
					t.Errorf("%s: the cause is %q, want %q in it", r.Status, r.Cause, test.cause)
				}
			}
		})
	}
}

// Other checks overlook the wrong form of a sum, but not a wrong number.
func TestFormsOfASum(t *testing.T) {
	for form, want := range map[string]conform.Status{
		"%5d\n": conform.Passed, "%d \r\n": conform.Passed, "%d\n\x00": conform.Passed, "-%d\n": conform.Skipped,
	} {
		results := run(t, conform.Options{Address: formatting(t, form), Only: []string{"sum-two-in-one-segment"}}).Results
		if r := results[len(results)-1]; r.Status != want {
			t.Errorf("%q: %s %s: %s", form, r.Check.ID, r.Status, r.Message)
		}
	}
}

// Only sum-leading-zeros counts that mistake.
func TestLongRequestsWithoutZeros(t *testing.T) {
	results := run(t, conform.Options{Address: formatting(t, "%d\n"), Only: []string{"sum-cut-long"}}).Results
	if r := results[len(results)-1]; r.Status != conform.Passed {
		t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
	}
}

// Nearly all checks need sum-adds, so the seed must not decide whether the pattern [1-9]+ fails it.
func TestFirstSumsHaveNoZero(t *testing.T) {
	address := formatting(t, "%d\n")
	for seed := range uint64(8) {
		for _, e := range run(t, conform.Options{Address: address, Seed: seed, Only: []string{"sum-adds"}}).Results[1].Events {
			if strings.Contains(e.Data, "+") && strings.Contains(e.Data, "0") {
				t.Errorf("seed %d: %q", seed, e.Data)
			}
		}
	}
}

// formatting starts a server that sends its sums in a form, and refuses leading zeros.
func formatting(t *testing.T, form string) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	serve := func(conn net.Conn) {
		defer conn.Close()
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			if strings.HasPrefix(lines.Text(), "0") {
				fmt.Fprintln(conn, "error")
				continue
			}
			var a, b int
			fmt.Sscanf(lines.Text(), "%d+%d", &a, &b)
			fmt.Fprintf(conn, form, a+b)
		}
	}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go serve(conn)
		}
	}()
	return l.Addr().String()
}
