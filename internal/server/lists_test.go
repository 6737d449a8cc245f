package server_test

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/access"
	"parley/internal/control"
	"parley/internal/server"
)

// manyNetworks returns a list as long as that of a large country.
func manyNetworks() (all access.Networks) {
	for i := range 1 << 16 {
		all = append(all, netip.PrefixFrom(netip.AddrFrom4([4]byte{11, byte(i >> 8), byte(i), 0}), 24))
	}
	return all
}

// The whole chat waits while a reload compares each member with the lists.
//
// Rules: P-75
func TestReloadWithALongList(t *testing.T) {
	opts := options()
	srv, addrs := start(t, opts)
	for range 1500 {
		join(t, addrs["chat"])
	}
	opts.Deny = manyNetworks()
	for range 3 { // a busy machine may pause, but not each time
		if longestPause(srv, func() { reload(t, srv, opts) }) < time.Second {
			return
		}
	}
	t.Error("the chat stood still for a second in each reload")
}

// longestPause returns the longest time for which the loop did not answer during do.
func longestPause(srv *server.Server, do func()) (longest time.Duration) {
	var pinging sync.WaitGroup
	var done atomic.Bool
	pinging.Go(func() {
		for !done.Load() {
			began := time.Now()
			srv.Ping()
			longest = max(longest, time.Since(began))
		}
	})
	do()
	done.Store(true)
	pinging.Wait()
	return longest
}

// withManyBans returns the options of a server that has 32,768 bans.
func withManyBans(t *testing.T) server.Options {
	t.Helper()
	bans := make(access.Bans, 1<<15)
	for i := range bans {
		if err := bans[i].Target.UnmarshalText(fmt.Appendf(nil, "11.0.%d.%d", i>>8, i&0xff)); err != nil {
			t.Fatal(err)
		}
	}
	opts := options()
	opts.Bans = filepath.Join(t.TempDir(), "bans.json")
	if err := bans.Save(opts.Bans); err != nil {
		t.Fatal(err)
	}
	return opts
}

// The whole chat waits for the part of an operator's command that runs in the loop.
//
// Rules: P-75
func TestChangeOfManyBans(t *testing.T) {
	srv, _ := start(t, withManyBans(t))
	var eve access.Target
	if err := eve.UnmarshalText([]byte("eve")); err != nil {
		t.Fatal(err)
	}
	for _, command := range slices.Repeat([]string{"ban", "unban"}, 3) {
		if reply := srv.Operate(t.Context(), control.Request{Command: command, Target: eve}); reply.Error != "" {
			t.Fatal(reply.Error)
		}
	}
	stacks := allocators()
	for _, work := range []string{"access.Bans.Index", "access.Bans.Without", "access.(*BanIndex).At"} {
		if !slices.ContainsFunc(stacks, func(s string) bool { return strings.Contains(s, work) }) {
			t.Errorf("the profile lacks %s", work)
		}
		if slices.ContainsFunc(stacks, func(s string) bool { return strings.Contains(s, work) && strings.Contains(s, "/loop.") }) {
			t.Errorf("the loop has called %s", work)
		}
	}
}

// allocators returns the stacks of the heap's profile, which has every function that has allocated
// megabytes. They say who did some work, which a clock cannot on a busy machine.
func allocators() []string {
	runtime.GC() // publishes the profile
	var profile strings.Builder
	_ = pprof.Lookup("allocs").WriteTo(&profile, 1) // a Builder does not fail
	return strings.Split(profile.String(), "\n\n")
}

// The whole chat waits while the logins of one read are compared with the bans.
//
// Rules: P-11, P-75
func TestLoginsWithManyBans(t *testing.T) {
	_, addrs := start(t, withManyBans(t))
	alice, began := join(t, addrs["chat"]), time.Now()
	alice.ask(strings.Repeat("login a\nlogin b\n", 2000) + "login c")
	for range 4000 {
		alice.line()
	}
	if took := time.Since(began); took > 4*time.Second {
		t.Errorf("the logins took %v", took)
	}
}
