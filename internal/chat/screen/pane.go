package screen

// pane is a window onto a long list of items. It asks only for the rows of visible items,
// so the cost of a frame does not depend on the length of the list.
type pane struct {
	span func() (first, end int)
	rows func(item int) []string // at least one

	height  int
	held    bool  // the window stays at top; otherwise it follows the newest item
	top     place // of the first row
	topRows int   // how many rows its item had then

	cursor, anchor int  // the ends of the selection
	ranging        bool // the anchor stays when the cursor moves
}

// place is a row of an item. It does not move when items are added or wrap differently.
type place struct{ item, row int }

func (a place) before(b place) bool { return a.item < b.item || a.item == b.item && a.row < b.row }

// walk returns the place n rows below at, or above it if n is negative.
func (p *pane) walk(at place, n int) place {
	first, end := p.span()
	for at.row += n; at.row < 0 && at.item > first; {
		at.item--
		at.row += len(p.rows(at.item))
	}
	for at.item < end {
		rows := len(p.rows(at.item))
		if at.row < rows {
			break
		}
		at = place{at.item + 1, at.row - rows}
	}
	return place{at.item, max(at.row, 0)}
}

// ending returns the top of the window whose last row is right before an item.
func (p *pane) ending(item int) place { return p.walk(place{item: item}, -p.height) }

// start returns the place of the first visible row.
func (p *pane) start() place {
	first, end := p.span()
	switch {
	case !p.held:
		return p.ending(end)
	case p.top.item < first:
		return place{item: first}
	case p.top.item < end && p.top.row > 0: // in a wider window, the item has fewer rows
		return place{p.top.item, p.top.row * min(len(p.rows(p.top.item)), p.topRows) / p.topRows}
	}
	return p.top
}

func (p *pane) setTop(to place) {
	p.top, p.topRows = to, 1
	if _, end := p.span(); to.item < end && to.row > 0 {
		p.topRows = len(p.rows(to.item))
	}
}

// visible returns the rows of the window, and the index after the last item in it.
func (p *pane) visible() (rows []string, next int) {
	_, end := p.span()
	at := p.start()
	for ; at.item < end && len(rows) < p.height; at = (place{item: at.item + 1}) {
		all := p.rows(at.item)
		rows = append(rows, all[min(at.row, len(all)-1):]...)
	}
	return rows[:min(len(rows), p.height)], at.item
}

// jump moves the window to a place. At the end of the list, it follows new items again.
func (p *pane) jump(to place) {
	_, end := p.span()
	p.held = to.before(p.ending(end))
	p.setTop(to)
}

func (p *pane) scroll(rows int) { p.jump(p.walk(p.start(), rows)) }

// point moves the cursor to the nearest existing item, and holds the window on it.
func (p *pane) point(item int) {
	first, end := p.span()
	p.cursor = max(min(item, end-1), first)
	if !p.ranging {
		p.anchor = p.cursor
	}
	p.top, p.held = p.start(), true
	if lowest := p.ending(min(p.cursor+1, end)); p.top.before(lowest) {
		p.top = lowest
	}
	if highest := (place{item: p.cursor}); highest.before(p.top) {
		p.top = highest
	}
	p.setTop(p.top)
}

// selection returns the span of the selected items that still exist.
func (p *pane) selection() (from, to int) {
	first, end := p.span()
	return max(min(p.cursor, p.anchor), first), min(max(p.cursor, p.anchor)+1, end)
}
