package cluster

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"parley/internal/hub"
)

// Do runs something as the loop.
func (r *Room) Do(f func()) { r.opts.Do(f) }

func (r *Room) current() (l *link) {
	r.opts.Do(func() { l = r.live() })
	return l
}

func (r *Room) remote() *remote { return r.current().nats.(*remote) }

// Crash ends a node as a killed process would: it returns nothing.
func (r *Room) Crash() {
	l := r.current()
	l.nats.Close()
	l.fail(errPartitioned)
	r.stop()
	r.running.Wait()
}

// Interrupt ends the link, as a failure of NATS does.
func (r *Room) Interrupt() { r.current().fail(errPartitioned) }

// Server is the NATS server that a node is connected to.
func (r *Room) Server() string { return r.current().nats.Server() }

// Where is the node that has a name.
func (r *Room) Where(name string) (node string) {
	r.opts.Do(func() {
		if at, ok := r.live().presence.find(name); ok {
			node = at.Node
		}
	})
	return node
}

// Claim claims a name for a connection, as a claim does that reaches NATS when its
// link has ended.
func (r *Room) Claim(name string, conn uint64) error {
	return r.current().claim(context.Background(), name, holder{identity: r.self, Conn: conn}, func() bool { return true })
}

// Delete takes a block out of the stream, as an operator does.
func (r *Room) Delete(sequence uint64) error {
	return r.remote().streams[Messages].DeleteMsg(context.Background(), sequence)
}

// DeleteStream deletes the log of messages, as an operator does.
func (r *Room) DeleteStream() error {
	return r.remote().js.DeleteStream(context.Background(), r.opts.stream(Messages))
}

// FollowMessages reads the log of messages again from its beginning.
func (r *Room) FollowMessages(ctx context.Context) (<-chan Entry, error) {
	return r.remote().Follow(ctx, Messages, 1)
}

// ReadMessages reads the log of messages from its beginning, in one call.
func (r *Room) ReadMessages(ctx context.Context, n int) ([]Entry, error) {
	return r.remote().Read(ctx, 1, n)
}

// Consumers is how many read the stream, as NATS counts them.
func (r *Room) Consumers() int {
	awaitAll(r.remote().reading, maxReads)
	info, err := r.remote().streams[Messages].Info(context.Background())
	if err != nil {
		panic(err)
	}
	return info.State.Consumers
}

// LeaseLeft is for how long the log of names still has the lease that the last node of
// that name had.
func (r *Room) LeaseLeft(node string) string {
	m, err := r.remote().streams[Names].GetLastMsgForSubject(context.Background(), r.opts.subject(Names, leasePrefix+node+".*"))
	if err != nil {
		return err.Error()
	}
	return m.Header.Get("KV-Operation") + " " + m.Header.Get(jetstream.MsgTTLHeader)
}

// Inject puts something into the stream that no node has said.
func (r *Room) Inject(data []byte) {
	if _, err := r.current().append(Messages, Entry{Value: data}); err != nil {
		panic(err)
	}
}

// Write puts something into the log of names.
func (r *Room) Write(e Entry) {
	if _, err := r.current().append(Names, e); err != nil {
		panic(err)
	}
}

// Stores reports whether the log of names has a value for a key.
func (r *Room) Stores(key string) bool {
	e, err := r.current().newest(Names, key)
	return err != nil || len(e.Value) > 0
}

// Self is the node's identity.
func (r *Room) Self() Identity { return r.self }

// Patterns returns the patterns with which nodes follow the log of names.
func (r *Room) Patterns() (all []string) {
	for c := range r.remote().streams[Names].ListConsumers(context.Background()).Info() {
		if all = append(all, c.Config.FilterSubjects...); c.Config.FilterSubject != "" {
			all = append(all, c.Config.FilterSubject)
		}
	}
	return all
}

// SendPrivate sends something to r's members that no node has sent.
func (r *Room) SendPrivate(data string) {
	if err := r.remote().conn.Publish(r.opts.node(r.self.address()), []byte(data)); err != nil {
		panic(err)
	}
}

// Flood sends requests to an address that n serves. It returns when n has received them all.
func Flood(n NATS, address string, questions []string) error {
	to := n.(*remote)
	for _, q := range questions {
		if err := to.conn.Publish(to.opts.node(address), []byte(q)); err != nil {
			return err
		}
	}
	return to.conn.Flush()
}

// The parts, for tests of each alone.
type (
	Identity = identity
	Presence = presence
	Fence    = fence
	Pace     = pace
)

var (
	NewPresence = newPresence
	NewFence    = newFence
	Dial        = dial
)

func HolderOf(at Identity, conn, place uint64) holder { return holder{at, conn, place} }

func (h holder) Encode() []byte {
	value, _ := json.Marshal(h)
	return value
}

func (id identity) Lease() string { return id.lease() }

func (p *presence) Apply(e Entry)               { p.apply(e) }
func (p *presence) Bury(id identity, at uint64) { p.bury(id, at) }
func (p *presence) Answer() string              { return string(p.answer()) }
func (p *presence) Elsewhere() int              { return p.elsewhere() }
func (p *presence) Find(name string) (identity, bool) {
	h, ok := p.find(name)
	if !ok {
		return identity{}, false
	}
	return h.identity, ok
}

func (f *fence) Pass(do func() error) error { return f.pass(do) }

func (p *pace) Pause(now time.Time, newest Entry, fetched, bytes int) time.Duration {
	return p.pause(now, newest, fetched, bytes)
}

// LeasePrefix begins the key of a lease.
const LeasePrefix = leasePrefix

// AnswerTime is how long the sender of a private message waits.
const AnswerTime = answerTime

// Enter makes to a member at once. Only the loop may call it.
func (r *Room) Enter(to hub.Recipient, name string) { r.hub.Enter(to, name) }

// Servers returns the addresses that a node tries after it has lost its connection.
func Servers(ctx context.Context, urls string) ([]string, error) {
	n := &remote{opts: &Options{URLs: urls}}
	if err := n.connect(ctx); err != nil {
		return nil, err
	}
	defer n.Close()
	return n.conn.Servers(), nil
}

// TryInject appends an empty block, with all repeats.
func (r *Room) TryInject() { _, _ = r.current().append(Messages, Entry{}) }

// behind is a stream whose first consumer gets nothing, like one on a replica that is catching up.
type behind struct {
	jetstream.Stream
	consumers int
}

func (s *behind) CreateConsumer(ctx context.Context, config jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	if s.consumers++; s.consumers == 1 {
		config.FilterSubject = "nothing"
	}
	return s.Stream.CreateConsumer(ctx, config)
}

// FallBehind makes the log of messages such a stream, on a connection that is not in use yet.
func FallBehind(conn NATS) {
	n := conn.(*remote)
	n.streams[Messages] = &behind{Stream: n.streams[Messages]}
}

// BusyLeader is behind its replicas. It refuses the first deletion, and acknowledges messages late.
type BusyLeader struct {
	jetstream.JetStream
	refused, Acknowledged atomic.Bool
}

func (l *BusyLeader) PublishMsg(ctx context.Context, m *nats.Msg, opts ...jetstream.PublishOpt) (*jetstream.PubAck, error) {
	if m.Header.Get("KV-Operation") != "" && !l.refused.Swap(true) {
		return nil, &jetstream.APIError{ErrorCode: jetstream.JSErrCodeStreamWrongLastSequenceConstant}
	}
	ack, err := l.JetStream.PublishMsg(ctx, m, opts...)
	if countLines(m.Data) > 0 {
		<-time.After(200 * time.Millisecond)
		l.Acknowledged.Store(true)
	}
	return ack, err
}

// Node returns the options of a node whose requests to url pass through l.
func (l *BusyLeader) Node(url string) Options {
	opts := Options{URLs: url, Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (NATS, error) {
		conn, err := Dial(ctx, &opts, firstID)
		if n, ok := conn.(*remote); ok {
			l.JetStream, n.js = n.js, l
		}
		return conn, err
	}
	return opts
}

// ReconnectPause is the longest time between two attempts of the library, with or without TLS.
func (r *Room) ReconnectPause() time.Duration {
	o := &r.remote().conn.Opts
	return o.ReconnectWait + max(o.ReconnectJitter, o.ReconnectJitterTLS)
}

// Known is the newest block that the node has learned of.
func (r *Room) Known() uint64 { return r.remote().Known() }

func (r *Room) AuditNames() { r.current().auditNames() }

// shortened is a stream that claims to be empty, a number of times.
type shortened struct {
	jetstream.Stream
	replicas, times int
}

func (s *shortened) Info(ctx context.Context, opts ...jetstream.StreamInfoOpt) (*jetstream.StreamInfo, error) {
	info, err := s.Stream.Info(ctx, opts...)
	if s.times--; err == nil && s.times >= 0 {
		info.State.LastSeq, info.Config.Replicas = 0, s.replicas
	}
	return info, err
}

// Shorten makes the log of messages such a stream, on a connection that is not in use.
func Shorten(conn NATS, replicas, times int) {
	n := conn.(*remote)
	n.streams[Messages] = &shortened{n.streams[Messages], replicas, times}
}

// HaveRead pretends that Follow has seen a message.
func HaveRead(conn NATS, sequence uint64) { conn.(*remote).marks[Messages].raise(sequence + 1) }

// NewDialer returns the dialer of one connection to NATS.
func NewDialer(ctx context.Context) nats.CustomDialer { return &dialer{ctx: ctx} }

// pausedLeader gives its first answer late, and lacks its only entry then.
type pausedLeader struct {
	jetstream.Stream
	answers uint64
}

func (s *pausedLeader) Info(context.Context, ...jetstream.StreamInfoOpt) (*jetstream.StreamInfo, error) {
	if s.answers++; s.answers == 1 {
		<-time.After(attempt)
	}
	return &jetstream.StreamInfo{Config: jetstream.StreamConfig{Replicas: 3}, State: jetstream.StreamState{LastSeq: s.answers - 1}}, nil
}

func VerifyPausedLeader(ctx context.Context) error {
	return (&remote{streams: [2]jetstream.Stream{Messages: new(pausedLeader)}}).verify(ctx, Messages, 2)
}

// lateOnce lets one write time out.
type lateOnce struct {
	jetstream.JetStream
	then func()
}

func (l lateOnce) PublishMsg(context.Context, *nats.Msg, ...jetstream.PublishOpt) (*jetstream.PubAck, error) {
	l.then()
	return nil, context.DeadlineExceeded
}

// FailNextWrite lets the next write time out, and calls then at that moment. The connection must not be in use.
func FailNextWrite(conn NATS, then func()) {
	n := conn.(*remote)
	js := n.js
	n.js = lateOnce{js, func() {
		n.js = js
		then()
	}}
}
