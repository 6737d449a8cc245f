package cluster

// How a node reads the logs from NATS.

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func (n *remote) Follow(ctx context.Context, from Log, sequence uint64) (<-chan Entry, error) {
	n.marks[from].raise(sequence)
	if err := n.verify(ctx, from, sequence); err != nil {
		return nil, err
	}
	consumer, err := n.consumeLive(ctx, from, sequence)
	if err != nil {
		return nil, err
	}
	entries := make(chan Entry, n.opts.ahead(from))
	// NATS counts entries as delivered that were lost with a connection.
	ctx, cancel := context.WithCancel(ctx)
	stop := n.whenBroken(cancel)
	pass := complete(func(m jetstream.Msg, meta *jetstream.MsgMetadata) error {
		if meta.Sequence.Stream < sequence { // see consumeLive
			return nil
		}
		e := n.entry(from, m, meta)
		if from == Messages {
			n.known.Store(e.Sequence + e.Pending)
		}
		n.marks[from].raise(e.Sequence + 1)
		if released, ok := n.held.Load(e.ID); ok {
			<-released.(chan struct{}) //nolint:forcetypeassert // see hold
		}
		select {
		case entries <- e:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	go func() { // the reader of entries waits for its end
		defer close(entries)
		defer cancel()
		defer stop()
		for err := error(nil); err == nil; {
			err = pull(consumer, cap(entries), pullBytes, pass, jetstream.FetchContext(ctx), jetstream.FetchHeartbeat(heartbeat))
		}
	}()
	return entries, nil
}

// hold makes Follow wait at the entry with this ID, until release. The context also ends with the
// connection, because no answer can come then.
func (n *remote) hold(ctx context.Context, id string) (_ context.Context, release func()) {
	ctx, cancel := context.WithCancel(ctx)
	stop := n.whenBroken(cancel)
	released := make(chan struct{})
	n.held.Store(id, released)
	return ctx, func() {
		stop()
		cancel()
		n.held.Delete(id)
		close(released)
	}
}

// consumeLive creates the consumer for Follow. NATS may put it on a replica that needs minutes to catch
// up with the messages. So it begins no later than at the newest one, which such a replica lacks.
func (n *remote) consumeLive(ctx context.Context, of Log, sequence uint64) (jetstream.Consumer, error) {
	config := jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: sequence}
	if sequence == 0 {
		config.DeliverPolicy = jetstream.DeliverLastPerSubjectPolicy
		// A single pattern: with several, NATS needs a minute for the names of 100,000 clients.
		config.FilterSubject = n.opts.subject(of, ">")
	}
	if of == Names {
		return n.consume(ctx, of, config)
	}
	newest, err := n.Newest(ctx, of, "") // only the leader answers this
	if err != nil {
		return nil, err
	}
	config.OptStartSeq = min(sequence, cmp.Or(newest.Sequence, sequence))
	consumer, err := n.consume(ctx, of, config)
	if err == nil && newest.Sequence > 0 && consumer.CachedInfo().NumPending == 0 {
		_ = n.streams[of].DeleteConsumer(ctx, consumer.CachedInfo().Name) // else it is deleted when it is unused
		return nil, errLagging
	}
	return consumer, err
}

// receiver takes an entry as the library has it.
type receiver func(jetstream.Msg, *jetstream.MsgMetadata) error

var errMissing = errors.New("an entry is missing")

// complete passes on the entries of one consumer, and fails if one was lost on its way. NATS does not
// send it again.
func complete(to receiver) receiver {
	var last uint64
	return func(m jetstream.Msg, meta *jetstream.MsgMetadata) error {
		if last++; meta.Sequence.Consumer != last {
			return errMissing
		}
		return to(m, meta)
	}
}

// pull waits for entries, and passes on up to count of them and up to size bytes, or a single longer
// one. The library's endless iterator stalls if entries use up a limit of bytes exactly.
func pull(from jetstream.Consumer, count, size int, to receiver, opts ...jetstream.FetchOpt) error {
	got, err := fetch(from, count, to, append(opts, jetstream.FetchMaxBytes(size)))
	if err == nil && !got {
		_, err = fetch(from, 1, to, opts)
	}
	return err
}

// overdue is when the library ends a batch by itself. If the node has stood still for so long, that
// drops the entries that have arrived, without an error. [complete] would notice it only at the next one.
const overdue = jetstream.DefaultExpires + time.Second

func fetch(from jetstream.Consumer, count int, to receiver, opts []jetstream.FetchOpt) (got bool, err error) {
	began := time.Now()
	batch, err := from.Fetch(count, opts...)
	if err != nil {
		return false, err
	}
	for m := range batch.Messages() {
		meta, err := m.Metadata()
		if got = true; err == nil {
			err = to(m, meta)
		}
		if err != nil {
			return got, err
		}
	}
	if time.Since(began) >= overdue {
		err = errMissing
	}
	return got, cmp.Or(batch.Error(), err)
}

// consume creates a consumer. The library's ordered one waits 10 s for an answer that
// was lost with a connection, and so would everybody here.
func (n *remote) consume(ctx context.Context, of Log, config jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	config.AckPolicy, config.MemoryStorage, config.Replicas, config.InactiveThreshold = jetstream.AckNonePolicy, true, 1, unused
	return n.streams[of].CreateConsumer(ctx, config)
}

func (n *remote) entry(from Log, m jetstream.Msg, meta *jetstream.MsgMetadata) Entry {
	header := m.Headers()
	reason := header.Get(jetstream.MarkerReasonHeader)
	return Entry{
		Key: m.Subject()[len(n.opts.subject(from, "")):], ID: header.Get(jetstream.MsgIDHeader), Value: m.Data(),
		Deleted: reason != "" || header.Get("KV-Operation") != "", Expired: reason == "MaxAge",
		Sequence: meta.Sequence.Stream, Time: meta.Timestamp, Pending: meta.NumPending,
	}
}

// maxReads bounds the reads that run at once, including cancelled ones that still clean up.
const maxReads = 8

// Read returns as soon as ctx ends, because a session ends only after its query (P-11).
func (n *remote) Read(ctx context.Context, from uint64, count int) ([]Entry, error) {
	if err := n.reading.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	var found []Entry // belongs to the goroutine until it has sent its error
	done := make(chan error, 1)
	go func() {
		defer n.reading.Release(1)
		// NATS limits the number of consumers, so a cancelled read must not leave one behind. These two
		// requests still have the library's timeout.
		whole := context.WithoutCancel(ctx)
		consumer, err := n.consume(whole, Messages, jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: from})
		if err != nil {
			done <- err
			return
		}
		found, err = n.read(ctx, consumer, count)
		done <- err
		_ = n.streams[Messages].DeleteConsumer(whole, consumer.CachedInfo().Name) // else it is deleted when it is unused
	}()
	select {
	case err := <-done:
		return found, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (n *remote) read(ctx context.Context, from jetstream.Consumer, count int) (found []Entry, err error) {
	pending := from.CachedInfo().NumPending
	if pending == 0 {
		return nil, nil
	}
	add := func(m jetstream.Msg, meta *jetstream.MsgMetadata) error {
		found = append(found, n.entry(Messages, m, meta))
		return nil
	}
	err = pull(from, int(min(pending, uint64(count))), readBytes, complete(add), jetstream.FetchContext(ctx))
	if err == nil && len(found) == 0 {
		return nil, errMissing
	}
	return found, err
}
