//go:build !linux

package history

import "os"

// mark is not available here, see [lockByName].
type mark []byte

func newMark(*os.File) (mark, error) { return nil, nil }

func (mark) isIntact() bool { return true }

func (mark) remove() {}
