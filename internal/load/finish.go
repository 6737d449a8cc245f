package load

import (
	"context"
	"sync"
	"time"
)

// hurry limits the end of an interrupted run.
const hurry = 4 * time.Second

// finish waits until all lines are answered and all messages delivered, or until they
// are lost. Each client sends a fence, a request whose answer follows the answers to
// all its earlier lines (P-83). When all clients have that answer, each sends a second
// fence. Its answer follows all messages that the client must receive (P-82, P-84).
// Servers that violate the latter get a second of grace.
func (r *run) finish(ctx context.Context) {
	defer context.AfterFunc(ctx, func() { time.AfterFunc(hurry, r.hangUp) })()
	r.writing.Wait()
	listening := r.listening()
	fenceAll(listening, r.opts.Timeout)
	for _, c := range r.senders {
		r.totals = append(r.totals, c.totals())
	}
	close(r.settled)
	fenceAll(listening, r.opts.Timeout)
	for _, c := range listening {
		if c.fenced.Load() < maxFences { // the others end within the grace
			c.interrupt()
		}
		<-c.done
	}
}

// listening returns the clients that have a listener.
func (r *run) listening() []*client {
	var all []*client
	for _, c := range r.clients {
		if c.listening {
			all = append(all, c)
		}
	}
	return all
}

// fenceAll sends a fence from each client and waits for the answers.
func fenceAll(clients []*client, limit time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	var wg sync.WaitGroup
	for _, c := range clients {
		wg.Go(func() {
			c.fence()
			select {
			case <-c.reached:
			case <-c.done:
			case <-ctx.Done():
			}
		})
	}
	wg.Wait()
}

// totals returns the final counts of a sender. If the server has not answered the
// fence, the listener still runs. Answers that it receives now are late.
func (c *client) totals() totals {
	if c.messages == nil {
		return totals{}
	}
	return totals{answered: c.messages.answered.Load(), sent: c.messages.sent.Load(), refused: c.messages.refusals()}
}
