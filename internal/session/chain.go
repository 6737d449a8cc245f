package session

import (
	"iter"

	"parley/internal/hub"
)

// A link has so many lines, and takes so many bytes of memory.
const linkLines, linkSize = 10, 512

type link struct {
	next  *link
	lines [linkLines]hub.Line
}

// chain is a queue of lines that grows and shrinks in small steps, and never moves a line. Thousands
// of inboxes get the same messages. As slices, they would all double at once, and the whole chat would
// wait while a relief copies them (P-74). The zero value is an empty queue.
type chain struct {
	first, last *link
	spare       *link // so that a full inbox allocates nothing
	head        int   // the place of the oldest line in first
	n           int
	links       int // including spare
}

func (c *chain) len() int { return c.n }

// size returns the memory of the links, without what their lines refer to.
func (c *chain) size() int { return c.links * linkSize }

// all yields the lines, oldest first.
func (c *chain) all() iter.Seq[hub.Line] {
	return func(yield func(hub.Line) bool) {
		at := c.first
		for i := c.head; i < c.head+c.n && yield(at.lines[i%linkLines]); i++ {
			if i%linkLines == linkLines-1 {
				at = at.next
			}
		}
	}
}

func (c *chain) push(line hub.Line) {
	place := (c.head + c.n) % linkLines
	if place == 0 {
		c.extend()
	}
	c.last.lines[place] = line
	c.n++
}

func (c *chain) extend() {
	added := c.spare
	if c.spare = nil; added == nil {
		added = new(link)
		c.links++
	}
	if c.first == nil {
		c.first = added
	} else {
		c.last.next = added
	}
	c.last = added
}

// pop removes and returns the oldest line of a queue that is not empty.
func (c *chain) pop() (line hub.Line) {
	line, c.first.lines[c.head] = c.first.lines[c.head], hub.Line{}
	c.head++
	if c.n--; c.n == 0 {
		*c = chain{}
	} else if c.head == linkLines {
		c.dropSpare()
		c.spare, c.first, c.head = c.first, c.first.next, 0
		c.spare.next = nil
	}
	return line
}

func (c *chain) dropSpare() {
	if c.spare != nil {
		c.spare = nil
		c.links--
	}
}
