package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"parley/internal/hub"
	"parley/proto"
)

const (
	// answerTime is how long the recipient's node may take to answer. After that the sender
	// gets an error, although the message may have arrived (P-43).
	answerTime = 2 * time.Second
	// catchUpTime is how long the recipient's node waits until it has caught up with the
	// sender's.
	catchUpTime = time.Second
	// copies is the memory of a private message on its way, as a multiple of its size. It is there
	// as a block, as a string and as JSON, which may be twice as long.
	copies = 4
	// shortWhisper is the size below which a private message does not wait for long ones. Those can
	// hold their room for seconds if a node is silent.
	shortWhisper = 1 << 10
	// whisperCost limits the number of short messages that wait in the recipient's node.
	whisperCost = 512
)

// privateMessage is one on its way to another node.
type privateMessage struct {
	To   string
	Conn uint64 // that had the name: a later holder must not get the message. Older versions send 0.
	Line string // with its LF
	// The recipient's node first delivers public messages up to Delivered, because the
	// sender may have sent some of them (P-80). It also applies names up to Named,
	// which include the recipient's.
	Delivered, Named uint64
	// From is the sender's node, and Sent the time since its start.
	From string
	Sent time.Duration
}

// Whisper delivers b to the connection called name, on any node (P-51). The error is [hub.ErrBusy] or
// [hub.ErrNoRecipient], which also stands for a missing answer.
//
// If too much is on its way to this recipient, or to other nodes, b waits for its turn. So a busy
// recipient delays nobody else. [Room.Drop] can still free a message that waits (P-74).
func (r *Room) Whisper(from *hub.Member, name string, b *hub.Block, reply func(error)) {
	if r.hub.Has(name) {
		r.whisper(name, b, false, reply)
		return
	}
	own, size, link := &pendingBlock{Block: b, from: from}, len(b.Wire()), &r.longWhispers
	if size < shortWhisper {
		link = &r.shortWhispers
	}
	to := cmp.Or(r.recipients[name], &window{limit: atOnce})
	r.queued[from], r.recipients[name] = own, to
	to.add(size+whisperCost, func(received func()) {
		link.add(copies*size, func(sent func()) {
			end := func(err error) {
				reply(err)
				sent()
				if received(); to.isEmpty() && r.recipients[name] == to {
					delete(r.recipients, name)
				}
			}
			if delete(r.queued, from); own.Block == nil {
				end(hub.ErrNoRecipient)
				return
			}
			r.whisperInTurn(name, own.Block, end)
		})
	})
}

// whisperInTurn is whisper for a message that may have waited. If its recipient has come to this
// node meanwhile, all such messages would follow at once, and many would be refused (P-71e).
func (r *Room) whisperInTurn(name string, b *hub.Block, reply func(error)) {
	l := r.live()
	if l == nil || !r.hub.Has(name) {
		r.whisper(name, b, false, reply)
		return
	}
	l.running.Go(func() {
		r.opts.DoInTurn(name, func() (size int) {
			r.whisper(name, b, false, reply)
			return len(b.Wire())
		})
	})
}

// whisper tries once more if nobody has the name, unless settled is set. Before the
// second attempt it waits until this node knows every name that any node has answered
// with (P-84).
func (r *Room) whisper(name string, b *hub.Block, settled bool, reply func(error)) {
	b.Place(r.history.Time())
	l := r.live()
	if err := r.hub.Whisper(name, b); !errors.Is(err, hub.ErrNoRecipient) || l == nil {
		reply(err)
		return
	}
	settle := func() { _ = l.settleNames() } // if it fails, only our own members are left
	again := func() { r.whisper(name, b, true, reply) }
	at, known := l.presence.find(name)
	switch {
	case !known && settled:
		reply(hub.ErrNoRecipient)
	case !known:
		l.after(settle, again)
	default:
		sent := privateMessage{
			To: name, Conn: at.Conn, Line: string(b.Wire()), Delivered: r.delivered.now(), Named: at.sequence,
			From: r.self.address(), Sent: time.Since(r.opened),
		}
		l.running.Go(func() {
			delivered, err := l.send(at.identity, sent)
			if !settled && errors.Is(err, ErrNobody) { // the recipient may have moved to another node
				l.after(settle, again)
				return
			}
			r.opts.Do(func() {
				if err != nil && !errors.Is(err, hub.ErrBusy) {
					err = hub.ErrNoRecipient
				}
				b.Place(proto.Stamp{Time: delivered})
				reply(err)
			})
		})
	}
}

// send asks another node to deliver a private message, and returns the time of delivery. The
// error is [ErrNobody] if nobody has the name there, and [hub.ErrBusy] if the recipient refuses it.
func (l *link) send(to identity, sent privateMessage) (delivered string, err error) {
	stats := &l.room.Stats
	stats.Private.Add(1)
	var question strings.Builder
	encoder := json.NewEncoder(&question)
	encoder.SetEscapeHTML(false) // or each < takes six bytes
	_ = encoder.Encode(sent)     // strings and numbers can be encoded
	ctx, cancel := context.WithTimeout(l.ctx, answerTime)
	defer cancel()
	delivered, err = l.nats.Request(ctx, to.address(), question.String())
	switch {
	case delivered == nobody:
		return "", ErrNobody
	case delivered == busy:
		return "", hub.ErrBusy
	case err == nil: // the time goes to the sender, and anybody who can write to NATS may have answered
		if at, _ := time.Parse(proto.TimeLayout, delivered); at.Format(proto.TimeLayout) != delivered {
			stats.Invalid.Add(1)
			return "", errors.New("the answer is not a time")
		}
	case !errors.Is(err, ErrNobody):
		stats.Unanswered.Add(1)
	}
	return delivered, err
}

// The answers of the recipient's node, other than the time of delivery.
const (
	nobody = "nobody" // has the name
	busy   = "busy"   // P-71e
)

// receive delivers a private message from another node to one of our members.
func (l *link) receive(question string) (answer string) {
	r, began := l.room, time.Now()
	var got privateMessage
	if json.Unmarshal([]byte(question), &got) != nil || !isMessage([]byte(got.Line), proto.PrivateMessage) {
		r.Stats.Invalid.Add(1)
		return ""
	}
	if !l.reached(&r.delivered, got.Delivered, catchUpTime) || !l.reached(&l.applied, got.Named, catchUpTime) {
		return "" // the sender gets an error
	}
	r.opts.DoInTurn(got.To, func() (size int) {
		if l.isLate(&got, began) {
			return 0
		}
		b := hub.NewBlock([]byte(got.Line), 1)
		b.Place(r.history.Time())
		err := hub.ErrNoRecipient
		if at, _ := l.presence.find(got.To); at == nil || got.Conn == 0 || at.Conn == got.Conn {
			err = r.hub.Whisper(got.To, b)
		}
		switch {
		case err == nil:
			answer = b.Stamp(0).Time
		case errors.Is(err, hub.ErrBusy):
			answer = busy
		default:
			answer = nobody
		}
		return len(got.Line)
	})
	return answer
}

// isLate reports whether the sender of a message has already got an error. Then the message must not
// take the turn of others, nor follow the sender's next one (P-80). It may have waited before it came
// here, which only later messages from its node show.
func (l *link) isLate(m *privateMessage, came time.Time) bool {
	l.newestSent[m.From] = max(l.newestSent[m.From], m.Sent)
	return time.Since(came) > answerTime || l.newestSent[m.From]-m.Sent >= answerTime
}
