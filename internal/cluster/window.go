package cluster

// window bounds the bytes that are on their way somewhere. Further messages wait, in the order of
// their arrival. The loop owns it.
type window struct {
	limit, used int
	waiting     []func()
	moving      bool // move is running
}

// add calls send when the window has room, perhaps at once. size counts until send calls done.
func (w *window) add(size int, send func(done func())) {
	w.waiting = append(w.waiting, func() {
		w.used += size
		send(func() {
			w.used -= size
			w.move()
		})
	})
	w.move()
}

// move sends what has room. A send that is done at once does not make it recurse.
func (w *window) move() {
	if w.moving {
		return
	}
	w.moving = true
	for len(w.waiting) > 0 && w.used < w.limit {
		next := w.waiting[0]
		w.waiting[0], w.waiting = nil, w.waiting[1:]
		next()
	}
	w.moving = false
}

func (w *window) isEmpty() bool { return w.used == 0 && len(w.waiting) == 0 }
