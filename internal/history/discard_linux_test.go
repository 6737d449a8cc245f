package history_test

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"parley/internal/history"
)

func TestOldestBackupShrinksOnlyIfNobodyHasIt(t *testing.T) {
	const size = 64 << 20
	for holder, hold := range map[string]func(old string){
		"nobody":      func(string) {},
		"a hard link": func(old string) { must(t, os.Link(old, old+"2")) },
		"a symbolic link": func(old string) {
			must(t, os.Rename(old, old+"2"))
			must(t, os.Symlink(old+"2", old))
		},
		"a reader": func(old string) {
			reader, err := os.Open(old)
			must(t, err)
			t.Cleanup(func() { must(t, reader.Close()) })
		},
	} {
		file := stored(t, "one")
		backUp := func() {
			_, err := history.Backup(t.Context(), file, file+".copy")
			must(t, err)
		}
		backUp()
		backUp()
		old := file + ".copy" + history.Old
		must(t, os.Truncate(old, size))
		witness, err := os.OpenFile(old, unix.O_PATH, 0) // does not count as a reader
		must(t, err)
		hold(old)
		backUp()
		info, err := witness.Stat()
		must(t, err)
		must(t, witness.Close())
		if (info.Size() < size) != (holder == "nobody") {
			t.Errorf("%s has it, and %d of %d bytes are left", holder, info.Size(), size)
		}
	}
}
