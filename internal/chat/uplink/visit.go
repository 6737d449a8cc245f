package uplink

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"parley/client"
	"parley/proto"
)

// visit is one connection of an uplink. It has one request in flight at most.
type visit struct {
	*Uplink
	conn       *client.Client
	probe      proto.Verb // the command of a poll
	pollAt     time.Time
	listAt     time.Time // earlier polls leave out the users
	sendAt     time.Time // no message leaves earlier
	giveUpAt   time.Time // the end of Status.Reclaiming
	pace       time.Duration
	overBudget *Request // has waited once for the budget of our address
	dropped    uint64
}

// visit connects, and returns why the connection has ended.
func (u *Uplink) visit(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, u.opts.Timeout)
	defer cancel()
	opts := u.opts.Client
	if u.status.Address != u.opts.Address {
		opts.Token = ""
	}
	conn, err := u.opts.Dial(limited, u.status.Address, &opts)
	if err != nil {
		return err
	}
	v := visit{Uplink: u, conn: conn, probe: proto.Users, pace: firstPace}
	for err = v.greet(ctx); err == nil; {
		err = v.step(ctx)
	}
	if !client.Unwelcome(err) {
		err = cmp.Or(conn.Err(), err)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		// After Ctrl+Z, the timer can come before the read of the private messages that wait.
		select {
		case <-conn.Done():
		case <-ctx.Done():
		case <-time.After(lastRead):
		}
	}
	_ = conn.Close() // always nil
	for _, m := range conn.Take() {
		if m.Private || u.status.State == Online { // the next catch-up has the others
			v.deliver(m)
		}
	}
	return err
}

// greet restores the state of the previous connection.
func (v *visit) greet(ctx context.Context) error {
	v.status.Name, v.status.Reclaiming = "", false
	if err := v.ask(ctx, proto.Command{Verb: proto.Help}).Err; fatal(err) != nil || isTemporary(err) {
		return err
	}
	from := v.last.ID
	gap, err := v.catchUp(ctx)
	v.status.gap = v.status.gap || gap
	if errors.Is(err, context.DeadlineExceeded) {
		v.easeCatchUp(v.last.ID != from)
	}
	if fatal(err) != nil {
		return err
	}
	v.extra = 0
	if v.status.known && (v.status.gap || err != nil || v.inbox) {
		v.emit(Gap{})
	}
	v.status.gap, v.inbox = false, false
	if v.name != "" {
		if v.status.Err = v.login(ctx); fatal(v.status.Err) != nil {
			return v.status.Err
		}
		v.status.Reclaiming, v.giveUpAt = v.name == v.status.had && isTemporary(v.status.Err), time.Now().Add(ghostLife)
	}
	if v.status.Sync {
		v.status.Sync = false
		if err := fatal(v.ask(ctx, proto.Command{Verb: proto.Sync}).Err); err != nil {
			return err
		}
	}
	if err := v.poll(ctx); err != nil {
		return err
	}
	if v.status.Err != nil && !v.status.Reclaiming {
		v.giveUpName()
	}
	v.status.State = Online
	v.emit(v.status)
	v.status.known = true
	return nil
}

// giveUpName fails the messages, so that none leaves under another name than its author expects.
func (v *visit) giveUpName() {
	v.status.Reclaiming, v.status.had = false, ""
	v.failMessages(v.status.Err)
}

// easeCatchUp follows a timeout. On a slow link, the same time would never be enough. If even the
// longest time has brought nothing, the next connection skips the missed messages.
func (v *visit) easeCatchUp(advanced bool) {
	if v.extra == maxExtra && !advanced {
		v.place = place{}
	}
	v.extra = min(2*v.extra+v.opts.Timeout, maxExtra)
}

// catchUp delivers the public messages since the previous connection. A server gets
// no command of section X that its help does not list.
func (v *visit) catchUp(ctx context.Context) (gap bool, err error) {
	if !slices.Contains(v.status.Commands, "stamp") || !slices.Contains(v.status.Commands, "history") {
		return true, nil
	}
	first := v.last.ID == 0 && (!v.status.known || !v.placed)
	if first {
		page := proto.Page{N: 1}
		if !v.status.known && v.extra < maxExtra {
			page.N = max(v.opts.Backlog, 1)
		}
		newest := v.ask(ctx, proto.Command{Verb: proto.History, Page: page})
		if newest.Err != nil {
			return true, newest.Err
		}
		v.placed = true
		v.pass(newest.Messages...)
		if v.opts.Backlog > 0 && !v.status.known {
			v.emit(Backlog(newest.Messages))
		}
	}
	ctx, cancel := v.conn.WithTimeout(ctx, v.opts.Timeout+v.extra)
	defer cancel()
	if err := v.resumeFormer(ctx); err != nil {
		return true, err
	}
	gap, err = v.fetchMissed(ctx)
	return gap || first, err
}

// fetchMissed waits for the budget of requests (P-76), as long as each attempt brings messages.
// If the server's memory is short, a catch-up needs many requests (P-74).
func (v *visit) fetchMissed(ctx context.Context) (gap bool, err error) {
	for {
		from := v.last.ID
		lost, err := v.conn.CatchUp(ctx, from, v.deliver)
		if gap = gap || lost; !errors.Is(err, client.ErrTooManyRequests) || v.last.ID == from {
			return gap, err
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return gap, ctx.Err()
		}
	}
}

// resumeFormer returns to the former place if this server has that message. Then the previous one
// has only lagged behind its cluster. The time counts too, because a restored cluster gives IDs again.
func (v *visit) resumeFormer(ctx context.Context) error {
	if v.former.ID <= v.last.ID {
		return nil
	}
	page, err := v.conn.History(ctx, proto.Page{Range: proto.Since, ID: v.former.ID - 1, N: 1})
	for _, m := range page.Messages {
		if m.Stamp.ID == v.former.ID && m.Stamp.Time.Equal(v.former.Time) {
			v.last = v.former
		}
	}
	return fatal(err)
}

func (v *visit) login(ctx context.Context) error {
	return v.ask(ctx, proto.Command{Verb: proto.Login, Name: []byte(v.name)}).Err
}

// step sends a poll or a request if one is due. Otherwise it delivers messages until then.
func (v *visit) step(ctx context.Context) error {
	idle, wake := context.WithDeadline(ctx, v.pollAt)
	defer wake()
	switch r := v.peek(wake); {
	case ctx.Err() != nil:
		return ctx.Err()
	case !time.Now().Before(v.pollAt):
		if err := v.poll(ctx); err != nil {
			return err
		}
		v.emit(v.status)
	case r == nil, r.isMessage() && v.status.Reclaiming:
	case r.isMessage() && time.Now().Before(v.sendAt):
		defer time.AfterFunc(time.Until(v.sendAt), wake).Stop()
	default:
		return v.serve(ctx, r)
	}
	v.listen(idle)
	return v.conn.Err()
}

// poll lists the users, measures the round trip, and finds a server that hangs. It also
// claims our name once it is free: a broken connection holds it for a while (P-11).
func (v *visit) poll(ctx context.Context) error {
	began, probe := time.Now(), v.probe
	if began.Before(v.listAt) && !isTemporary(v.status.Err) {
		probe = proto.Help
	}
	err := v.ask(ctx, proto.Command{Verb: probe}).Err
	v.status.RoundTrip, v.pollAt = time.Since(began), time.Now().Add(pollPeriod)
	if probe == proto.Users && isRefusal(err) && !isTemporary(err) {
		v.probe = proto.Help
	}
	if err == nil && isTemporary(v.status.Err) && !slices.Contains(v.status.Users, v.name) {
		err = v.login(ctx)
	}
	if fatal(err) == nil && v.status.Reclaiming && !began.Before(v.giveUpAt) {
		v.giveUpName()
	}
	return fatal(err)
}

// listLife is how long a list of so many users is new enough. All of them poll it, so the traffic grows
// with the square of their number.
func listLife(users int) time.Duration {
	return min(time.Duration(users-100)*50*time.Millisecond, 30*time.Second)
}

// serve sends a queued request and reports its answer.
func (v *visit) serve(ctx context.Context, r *Request) error {
	if !v.Withdraw(r) {
		return nil
	}
	a := v.ask(ctx, r.Command)
	a.Request = r
	if err := fatal(a.Err); err != nil {
		if !isRefusal(err) {
			a.Err = ErrUnanswered
		}
		v.emit(a)
		return err
	}
	if r.isMessage() {
		v.sendAt = time.Now().Add(v.pace)
	}
	if r.Patient && v.postpones(r, a.Err) {
		v.requeue(r)
		v.emit(Postponed{a.Err, time.Until(v.sendAt)})
		return nil
	}
	v.emit(v.status)
	v.emit(a)
	return nil
}

// postpones reports whether a refused message is worth another try, and sets the time for that.
func (v *visit) postpones(r *Request, err error) bool {
	refused, ok := errors.AsType[*client.Refused](err)
	if !ok {
		return false
	}
	switch block, isSpam := refused.RetryAfter(); {
	case isSpam && block <= v.opts.Timeout && v.pace < maxPace:
		v.sendAt, v.pace = v.sendAt.Add(block), 2*v.pace
	case errors.Is(err, client.ErrTooManyRequests) && r.isMessage() && v.overBudget != r:
		v.sendAt, v.overBudget = v.sendAt.Add(refill), r
	default:
		return false
	}
	return true
}

// ask sends a command, waits for the answer, and records its effect.
func (v *visit) ask(ctx context.Context, cmd proto.Command) (a Answer) {
	ctx, cancel := v.conn.WithTimeout(ctx, v.opts.Timeout+v.extra)
	defer cancel()
	stop := v.relay(ctx)
	var receipt client.Receipt
	switch name, text := string(cmd.Name), string(cmd.Text); cmd.Verb {
	case proto.Login:
		if a.Err = v.conn.Login(ctx, name); a.Err == nil {
			v.name, v.status.Name, v.status.Err = name, name, nil
			v.status.had, v.status.Reclaiming = name, false
			v.pollAt, v.listAt = time.Now(), time.Now() // the list of users has changed
		}
	case proto.Msg:
		receipt, a.Err = v.conn.SayStamped(ctx, text)
	case proto.Privmsg:
		a.Err = v.conn.Whisper(ctx, name, text)
	case proto.Users:
		v.status.Users, a.Err = v.conn.Users(ctx)
		v.listAt = time.Now().Add(listLife(len(v.status.Users)))
	case proto.Help:
		v.status.Commands, a.Err = v.conn.Help(ctx)
	case proto.Joke:
		a.Joke, a.Err = v.conn.Joke(ctx)
	case proto.Sync:
		a.Err = v.conn.Sync(ctx)
		v.status.Sync = v.status.Sync || a.Err == nil
		v.inbox = v.inbox || a.Err == nil
	case proto.Async:
		a.Err = v.conn.Async(ctx)
		v.status.Sync = v.status.Sync && a.Err != nil
	case proto.Inbox:
		a.Messages, a.Err = v.conn.Inbox(ctx)
		v.inbox = v.inbox && (v.status.Sync || a.Err != nil)
	case proto.History:
		page, err := v.conn.History(ctx, cmd.Page)
		a.Messages, a.Err = page.Messages, err
	case proto.Search:
		a.Messages, a.Err = v.conn.Search(ctx, text)
	default:
		a.Err = &client.InputError{Command: cmd.Verb, Reason: "an uplink does not take this command"}
	}
	stop()
	v.sent(string(cmd.Text), receipt.Stamp)
	if cmd.Verb == proto.Inbox {
		v.pass(a.Messages...)
	}
	return a
}

// relay delivers messages until stop returns, because on a slow link an answer can take minutes.
// Meanwhile it owns the place, own and dropped. During the greeting, the messages belong to the catch-up.
func (v *visit) relay(ctx context.Context) (stop func()) {
	if v.status.State != Online {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var relayed sync.WaitGroup
	relayed.Go(func() { v.listen(ctx) })
	return func() {
		cancel()
		relayed.Wait()
		for _, m := range v.conn.Take() { // they are older than what the answer adds to last
			v.deliver(m)
		}
	}
}

// listen delivers messages until ctx or the connection ends.
func (v *visit) listen(ctx context.Context) {
	for m := range v.conn.Messages(ctx) {
		v.deliver(m)
	}
}

func (v *visit) deliver(m client.Message) {
	if dropped := v.conn.Dropped(); dropped > v.dropped {
		v.dropped = dropped
		v.emit(Gap{})
	}
	if m.Stamp.ID > 0 {
		v.moveTo(m.Stamp)
	}
	if m.Private || !slices.Contains(v.own, ownOf(m.Text, m.Stamp)) {
		v.emit(m)
	}
}

// ownMessage identifies a public message without its ID.
type ownMessage struct {
	at   int64 // ms since 1970
	text string
}

func ownOf(text string, at client.Stamp) ownMessage {
	return ownMessage{at.Time.UnixMilli(), strings.TrimSpace(text)}
}

// sent keeps the next catch-up from delivering an own message. Even one with ID 0 may be in the
// history.
func (v *visit) sent(text string, at client.Stamp) {
	const most = 100
	if v.last = higher(v.last, at); at.ID == 0 && !at.Time.IsZero() {
		v.own = append(v.own[max(0, len(v.own)-most):], ownOf(text, at))
	}
}

// pass makes the next catch-up begin after these messages.
func (v *visit) pass(messages ...client.Message) {
	for _, m := range messages {
		v.last = higher(v.last, m.Stamp)
	}
}

// place is how far we have read the public messages of a server.
type place struct {
	last   client.Stamp // the next catch-up begins after this message
	former client.Stamp // the latest one from which the IDs have fallen
	placed bool         // the server has told us where its history ends, so last is valid
}

// moveTo follows the IDs, which can fall. A higher or later place replaces the former one,
// because one from before a restore can stay the highest for ever.
func (p *place) moveTo(at client.Stamp) {
	if at.ID < p.last.ID && (p.last.ID > p.former.ID || p.last.Time.After(p.former.Time)) {
		p.former = p.last
	}
	p.last = at
}

func higher(a, b client.Stamp) client.Stamp {
	if b.ID > a.ID {
		return b
	}
	return a
}
