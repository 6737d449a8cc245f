package zoo_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/conform/drive"
	"parley/internal/conform/zoo"
)

// asClient is the environment variable that makes this test program one of the zoo's
// clients. The arguments are its name and the address.
const asClient = "PARLEY_ZOO_CLIENT"

func TestMain(m *testing.M) {
	if os.Getenv(asClient) == "" {
		// These tests usually wait, so run more of them than there are processors.
		_ = flag.Set("test.parallel", "12")
		goleak.VerifyTestMain(m)
		return
	}
	program, err := zoo.Find(os.Args[1])
	if err == nil {
		err = program.Run(context.Background(), os.Stdin, os.Stdout, os.Args[2])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

const (
	spamBlock = time.Second

	// patientBlock is for many parallel runs, in which everything takes longer.
	patientBlock = 4 * time.Second
	// impatience is how long a wrong program may take to answer. It is longer than the
	// delay of the checks' one late answer.
	impatience = 1500 * time.Millisecond
)

// run runs the checks that opts selects against one program of the zoo, in parley's
// dialect by default.
func run(t *testing.T, m *zoo.Mistake, opts conform.Options) *conform.Report {
	t.Helper()
	opts.Dialect, opts.SpamBlock = cmp.Or(opts.Dialect, conform.DialectParley), cmp.Or(opts.SpamBlock, spamBlock)
	if m.Name == "rounds-to-nearest" || m.Name == "blocks-again-for-less" {
		opts.SpamBlock = 10 * time.Second // whole seconds hide these mistakes in a short block
	}
	if m.Name == "counts-refused-messages" {
		opts.SpamBlock = max(opts.SpamBlock, patientBlock) // the check needs the last twentieth of the block
	}
	if m.IsServer() {
		server, err := m.Start(t.Context(), "127.0.0.1:0", zoo.Options{SpamBlock: opts.SpamBlock})
		if err != nil {
			t.Fatal(err)
		}
		defer server.Stop()
		opts.Address = server.Address
		if needsToken(m) {
			opts.Token = zoo.Token
		}
	} else {
		programs, err := drive.New(drive.Options{
			Command: []string{"env", asClient + "=1", os.Args[0], m.Name, "{host}:{port}"}, Keys: keysFor(t, m.Name),
		})
		if err != nil {
			t.Fatal(err)
		}
		opts.Programs = programs
	}
	checks, err := conform.Select(catalog.For(m.Target), &opts)
	if err != nil {
		t.Fatal(err)
	}
	report, err := conform.Run(t.Context(), m.Target, checks, opts)
	if err != nil || report.Broken != "" {
		t.Fatal(err, report.Broken)
	}
	return report
}

// long marks a test that runs many checks against many programs, parallel to other tests.
func long(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("NOT RUN: it takes a minute; go test without -short does it")
	}
	t.Parallel()
}

func needsToken(m *zoo.Mistake) bool { return strings.HasPrefix(m.Name, "token-") }

// failures returns the failed results in the order of the report.
func failures(report *conform.Report) (failed []conform.Result) {
	for _, r := range report.Results {
		if r.Status == conform.Failed {
			failed = append(failed, r)
		}
	}
	return failed
}

func describe(r conform.Result) string {
	return fmt.Sprintf("%s (%s) %s, %s: %s\n  expected: %s\n  cause: %s", r.Check.ID, r.Check.Rule, r.Status, r.Kind, r.Message, r.Expected, r.Cause)
}
