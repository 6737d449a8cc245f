package zoo_test

import (
	"maps"
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/conform/record"
	"parley/internal/conform/zoo"
)

// otherKeys has the keys of clients whose menu is not that of the template.
var otherKeys = map[string]drive.Keys{
	"client-with-one-prompt":  {"private": {"5", "{to} {text}"}},
	"client-asks-where-first": {"start": {"{host}", "{port}"}},
}

func keysFor(t *testing.T, name string) drive.Keys {
	t.Helper()
	keys, err := drive.ParseKeys("the template's keys", drive.Template)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(keys, otherKeys[name])
	return keys
}

// Correct clients pass even if they are unlike the template. Remarks are allowed.
func TestVariants(t *testing.T) {
	long(t)
	both, err := zoo.Find("client-in-norwegian+client-asks-again")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range append(zoo.Variants(), both) {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			report := run(t, m, conform.Options{})
			for _, r := range report.Results {
				if r.Status == conform.Failed || r.Status == conform.Skipped && !r.Excused {
					t.Error(describe(r))
				}
			}
			reached, total := report.Points()
			t.Logf("%d of %d points", reached, total)
		})
	}
}

// Otherwise the order of the checks would decide whether such a client gets an answer that it has not asked for.
func TestMissingSyncIsKnownFirst(t *testing.T) {
	t.Parallel()
	m, err := zoo.Find("client-without-sync")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range run(t, m, conform.Options{Only: []string{"client-disconnect", m.Check}}).Results {
		for _, e := range r.Events {
			if r.Check.ID == "client-disconnect" && e.Kind == record.Sent {
				t.Errorf("it was sent %q", e.Data)
			}
		}
	}
}
