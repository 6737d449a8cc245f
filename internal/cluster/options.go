package cluster

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"parley/internal/history"
)

// Defaults of [Options].
const (
	DefaultReplicas  = 1
	DefaultLease     = 10 * time.Second
	DefaultGrace     = 2 * time.Second
	DefaultRetention = "1000000"
	DefaultStorage   = 512 << 20
)

// leastStorage holds the largest block that any --max-line allows.
const leastStorage = 4 << 20

// Patience is how long NATS may fail to do something before the node goes on alone.
const Patience = 15 * time.Second

// Options say which cluster a node belongs to. URLs and Name must be given.
type Options struct {
	URLs        string            // of NATS servers, separated by commas
	Name        string            // of the cluster: those with one name are one chat
	Node        string            // of this node, for people; default the name of the machine
	Replicas    int               // NATS servers that keep each message and name; default [DefaultReplicas]
	Retention   history.Retention // what the stream keeps
	Storage     int               // bytes that the stream keeps at most; default [DefaultStorage]
	Remember    int               // messages of it that the node has in memory; default [history.DefaultMemoryLines]
	Memory      int               // bytes of these at most; default [history.DefaultMemoryBytes]
	Credentials string            // file of NATS credentials; empty: none
	CA          string            // PEM file of whom to trust for NATS over TLS; empty: the system's

	MaxBlock  int // bytes of the largest block that sessions say; NATS has to take it
	ReadAhead int // bytes of such blocks that the node fetches before it can use them; 0: no limit

	Lease time.Duration // how long a node that is silent keeps its names; default [DefaultLease], at least 1 s
	Grace time.Duration // how long no NATS server may be reachable before the node goes on alone

	// Do runs something in the loop that owns the members, and waits for its end. The
	// loop does not call it. It must be given.
	Do func(func())
	// DoInTurn is Do for messages to members. It may wait until members have the earlier ones.
	// to is their recipient, or "" for all. f returns their size in bytes. Default: Do.
	DoInTurn func(to string, f func() (size int))
	// Dial connects to NATS. ctx is the life of the connection. If it has to create the
	// log of messages, firstID is the first ID there. Default: over the network.
	Dial func(ctx context.Context, firstID int64) (NATS, error)

	Log *slog.Logger

	dialed bool // a node sets the limits of the streams only at its start, so that a newer setting stays
}

// token is what NATS subjects, and people, can stand as a name.
var (
	token    = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)
	notToken = regexp.MustCompile(`[^A-Za-z0-9_-]`)
)

func (o Options) orDefaults() Options {
	if o.Node == "" {
		host, _ := os.Hostname() // without one it is "node"
		o.Node = cmp.Or(notToken.ReplaceAllString(host[:min(len(host), 64)], "-"), "node")
	}
	o.Replicas = cmp.Or(o.Replicas, DefaultReplicas)
	o.Remember = cmp.Or(o.Remember, history.DefaultMemoryLines)
	o.Lease = cmp.Or(o.Lease, DefaultLease)
	o.Grace = cmp.Or(o.Grace, DefaultGrace)
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.DoInTurn == nil {
		o.DoInTurn = func(_ string, f func() int) { o.Do(func() { f() }) }
	}
	if o.Dial == nil {
		o.Dial = func(ctx context.Context, firstID int64) (NATS, error) {
			n, err := dial(ctx, &o, firstID)
			o.dialed = o.dialed || err == nil
			return n, err
		}
	}
	return o
}

// Validate says what is wrong: the option, as on the command line, and the
// problem. Without a problem both are empty.
func (o Options) Validate() (option, problem string) {
	problem = problemWith(o.URLs)
	switch {
	case problem != "":
		return "cluster", problem
	case !token.MatchString(o.Name):
		return "cluster-name", fmt.Sprintf("%q is not a valid name; use up to 64 letters, digits, - and _", o.Name)
	case o.Node != "" && !token.MatchString(o.Node):
		return "cluster-node", fmt.Sprintf("%q is not a valid name; use up to 64 letters, digits, - and _", o.Node)
	case o.Replicas < 0 || o.Replicas > 5:
		return "cluster-replicas", fmt.Sprintf("must be from 1 to 5, not %d", o.Replicas)
	case o.Storage != 0 && o.Storage < leastStorage:
		return "cluster-storage", fmt.Sprintf("must be at least %d (4 MiB), not %d", leastStorage, o.Storage)
	}
	return "", ""
}

// problemWith says what is wrong with addresses of NATS. It repeats none that
// cannot be read: a password may be in it.
func problemWith(urls string) string {
	const form = "nats://HOST:4222, several separated by commas"
	if urls == "" {
		return "no address of NATS; write " + form
	}
	for text := range strings.SplitSeq(urls, ",") {
		u, err := parseURL(text)
		switch {
		case err != nil || u.Host == "" || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@"):
			return "invalid address of NATS; write " + form + "; encode signs in a password, such as / as %2F"
		case !slices.Contains([]string{"nats", "tls", "ws", "wss"}, u.Scheme):
			return fmt.Sprintf("%q is not a scheme of NATS; write %s", u.Scheme, form)
		}
	}
	return ""
}

// parseURL reads the address of a NATS server as the library does.
func parseURL(text string) (*url.URL, error) {
	text = strings.TrimSpace(text)
	if !strings.Contains(text, "://") {
		text = "nats://" + text
	}
	return url.Parse(text)
}

// forPeople is addresses of NATS without who asks there: that may be a password, or
// a token where others have their name.
func forPeople(urls string) string {
	var clean []string
	for text := range strings.SplitSeq(urls, ",") {
		if u, err := parseURL(text); err == nil {
			u.User = nil
			clean = append(clean, u.String())
		}
	}
	return strings.Join(clean, ",")
}

// ahead returns how many entries of a log may wait for the loop. As many again wait in the library.
func (o *Options) ahead(log Log) int {
	if log == Names || o.ReadAhead == 0 || o.MaxBlock == 0 {
		return gathered
	}
	return min(gathered, max(2, o.ReadAhead/o.MaxBlock/2))
}

// underway returns how many bytes may be on their way. It applies to each of three kinds: our
// public messages, our private ones, and private ones of other nodes.
func (o *Options) underway() int {
	if o.ReadAhead == 0 {
		return math.MaxInt
	}
	return max(o.ReadAhead/4, copies*o.MaxBlock)
}

// sending is underway for messages that we send, and of which memory has so many copies. More than
// pushBytes of them could wait on a slow link until their requests time out and are repeated.
func (o *Options) sending(copies int) int { return min(o.underway(), copies*pushBytes) }

const pushBytes = 1 << 20

// stream is what a log is called in NATS. Names are a key-value bucket there.
func (o *Options) stream(log Log) string {
	if log == Names {
		return "KV_parley-" + o.Name
	}
	return "parley-" + o.Name
}

// subject is that of a key in a log.
func (o *Options) subject(log Log, key string) string {
	if log == Names {
		return "$KV.parley-" + o.Name + "." + key
	}
	return "parley." + o.Name + ".say"
}

// node is the subject of questions to a node.
func (o *Options) node(address string) string { return "parley." + o.Name + "." + address }
