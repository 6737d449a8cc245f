package board

import (
	"bytes"
	"sync"
	"time"

	"parley/proto"
)

const (
	// period is the longest time until the board looks into its queue if nobody looks at
	// the page.
	period = 5 * time.Second
	// maxShare limits the bytes of one connection in the queue. An event counts as eventSize more
	// for each of its lines, and a new connection as tileSize. If others fill the queue, each
	// connection still has room for minShare.
	maxShare, minShare  = 256 << 10, 2 << 10
	eventSize, tileSize = 100, 1 << 10
	// answerSize is how many bytes of an answer the board needs.
	answerSize = 64
)

// queue holds events until the board explains them. Its lock is held only to add an event or
// to take all of them, so a server may wait for it.
type queue struct {
	mu     sync.Mutex
	events []func()
	size   int
	round  int // how often all events were taken
}

// Connection puts the events of one connection into the queue. It is an Observer of the
// server.
type Connection struct {
	board *Board
	tile  *tile // nil if there was no room for it
	lost  bool  // there was too much to follow

	// Where the last bytes to the client ended.
	inMessage bool
	kept      int // bytes of an unfinished answer that are in the queue

	// Guarded by the queue's lock.
	round, share int // the bytes of this connection in the queue, in that round
}

// Connect adds a tile. name is what the server calls the connection, if it has a name. During a
// flood of connections, some get no tile.
func (b *Board) Connect(at time.Time, session uint64, service, name string) *Connection {
	if !b.queue.admits(2 * b.room) { // more than a flood of lines can take
		return &Connection{lost: true}
	}
	c := &Connection{board: b, tile: newTile(at, session, service, name)}
	c.add(0, func() { b.tiles = append(b.tiles, c.tile) })
	return c
}

// Received adds bytes from the client.
func (c *Connection) Received(at time.Time, p []byte) {
	if !c.lost {
		c.pass(at, proto.Client, bytes.Clone(p))
	}
}

// Sent adds answers to the client. It leaves out messages: they are most of what a server
// sends, and the board does not show them.
func (c *Connection) Sent(at time.Time, p []byte, whole bool) {
	// Most calls end here. They do not touch c, which is seldom in the processor's cache.
	if whole && isMessage(p) && bytes.IndexByte(p, '\n') == len(p)-1 || c.lost {
		return
	}
	if p = c.answers(p); len(p) > 0 {
		c.pass(at, proto.Server, p)
	}
}

func (c *Connection) pass(at time.Time, from proto.Side, p []byte) {
	if !c.add(len(p)+eventSize*max(1, bytes.Count(p, []byte("\n"))), func() { c.board.follow(c.tile, at, from, p) }) {
		c.lost = true
		c.add(0, c.tile.lose)
	}
}

func isMessage(p []byte) bool {
	return p[0] == '@' || bytes.HasPrefix(p, []byte("msg ")) || bytes.HasPrefix(p, []byte("privmsg "))
}

// answers returns the beginning of each answer in p. Only lists and texts are longer.
func (c *Connection) answers(p []byte) (short []byte) {
	for len(p) > 0 {
		line, rest, whole := bytes.Cut(p, []byte("\n"))
		if c.inMessage = c.inMessage || c.kept == 0 && isMessage(p); !c.inMessage {
			line = line[:min(len(line), answerSize-c.kept)]
			short = append(short, line...)
			c.kept += len(line)
			if whole {
				short = append(short, '\n')
			}
		}
		if whole {
			c.inMessage, c.kept = false, 0
		}
		p = rest
	}
	return short
}

// Ended marks the tile.
func (c *Connection) Ended(at time.Time, reason string) {
	if c.tile != nil {
		c.add(0, func() { c.tile.end(at, reason) })
	}
}

// add adds an event, unless too much is waiting. An event of size 0 always has room.
func (c *Connection) add(size int, event func()) bool {
	q := &c.board.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if c.round != q.round {
		c.round, c.share = q.round, 0
	}
	if size > 0 && c.share+size > minShare && (c.share+size > maxShare || q.size+size > c.board.room) {
		return false
	}
	c.share += size
	q.size += size
	if len(q.events) == 0 {
		time.AfterFunc(period, func() { c.board.look(time.Now(), func() {}) })
	}
	q.events = append(q.events, event)
	return true
}

// admits counts a new tile, unless the queue has reached limit.
func (q *queue) admits(limit int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.size >= limit {
		return false
	}
	q.size += tileSize
	return true
}

// take removes all events.
func (q *queue) take() []func() {
	q.mu.Lock()
	defer q.mu.Unlock()
	events := q.events
	q.events, q.size = nil, 0
	q.round++
	return events
}
