package access

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

var ip = netip.MustParseAddr

func TestTargets(t *testing.T) {
	for _, tt := range []struct{ target, hit, spared string }{
		{"192.0.2.7", "::ffff:192.0.2.7", "192.0.2.8"},
		{"192.0.2.7/24", "192.0.2.200", "192.0.3.7"},
		{"::ffff:192.0.2.0/120", "192.0.2.200", "192.0.3.7"},
		{"2001:db8::1", "2001:db8::ffff:2", "2001:db8:0:1::1"},
		{"2001:db8::1/128", "2001:db8::1", "2001:db8::2"},
		{"fe80::1%eth0", "fe80::2%eth1", "::1"},
	} {
		var target Target
		if err := target.UnmarshalText([]byte(tt.target)); err != nil {
			t.Fatal(err)
		}
		if !target.Matches("", ip(tt.hit)) || target.Matches("", ip(tt.spared)) {
			t.Errorf("%s is %s; want it to match %s, but not %s", tt.target, target, tt.hit, tt.spared)
		}
	}
}

// Rules: P-76
func TestBudgets(t *testing.T) {
	var b Budgets
	now := time.Unix(0, 0)
	for i, step := range []struct {
		after time.Duration
		from  string
		want  int
	}{
		{0, "2001:db8::1", 20},
		{0, "2001:db8::2", 0},
		{0, "2001:db8:1::1", 20},
		{9 * time.Second, "2001:db8::1", 18},
		{time.Second, "2001:db8::1", 2}, // in a new generation
		{time.Hour, "2001:db8::1", 20},
	} {
		now = now.Add(step.after)
		got := 0
		for got < 100 && b.Take(now, ip(step.from), 1, 2) {
			got++
		}
		if got != step.want {
			t.Errorf("step %d: %d are allowed, want %d", i, got, step.want)
		}
	}
	if large := ip("192.0.2.1"); !b.Take(now, large, 1000, 2) || b.Take(now, large, 1, 2) || !b.Take(now.Add(burst), large, 20, 2) {
		t.Error("more than the whole budget does not cost just that")
	}
	for i, from := 0, ip("10.0.0.0"); i < 3*maxSources; i, from = i+1, from.Next() {
		b.Take(now, from, 1, 2)
	}
	if n := len(b.young) + len(b.old); n > 2*maxSources {
		t.Errorf("%d addresses are stored", n)
	}
}

func write(t *testing.T, text string) (file string) {
	file = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// Rules: P-75
func TestBansExpire(t *testing.T) {
	bans, err := OpenBans(write(t, `[{"target": "eve", "until": "2027-01-01T11:00:00+01:00", "reason": "spam"}]`))
	if err != nil {
		t.Fatal(err)
	}
	end, index := bans[0].Until, bans.Index()
	if got := index.Line(end.Add(-1), "eve", ip("::1")); got != "cmderr banned until 2027-01-01T10:00:00Z: spam\n" {
		t.Errorf("before the end: %q", got)
	}
	if got := index.Line(end, "eve", ip("::1")); got != "" || len(index.At(end)) > 0 {
		t.Errorf("at the end: %q, %v", got, index.At(end))
	}
}

// The link may lead to the only disk that survives a restart.
func TestBansFollowALink(t *testing.T) {
	file, link := write(t, "[]"), filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(file, link); err != nil {
		t.Skip("NOT RUN:", err)
	}
	err := Bans{{Target: Target{name: "eve"}}}.Save(link)
	if bans, _ := OpenBans(file); len(bans) != 1 {
		t.Errorf("the file has %v: %v", bans, err)
	}
}

func TestBansFromNotepad(t *testing.T) {
	if bans, err := OpenBans(write(t, "\ufeff"+`[{"target": "eve"}]`+"\r\n")); len(bans) != 1 {
		t.Errorf("got %v, %v", bans, err)
	}
}

func TestBadBans(t *testing.T) {
	for _, text := range []string{"", `[{"target": "192.0.2.7:80"}]`, `[{"target": "eve", "reason": "a\nmsg bob b"}]`} {
		if _, err := OpenBans(write(t, text)); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestReadTokens(t *testing.T) {
	got, err := ReadTokens(write(t, "\ufeff# autumn\r\nopen-sesame-0123\r\n\nopen-sesame-4567"))
	if !slices.Equal(got, []string{"open-sesame-0123", "open-sesame-4567"}) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, text := range []string{"", "# none\n", "sesame", "open sesame 0123 4567"} {
		if _, err := ReadTokens(write(t, text)); err == nil || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}
