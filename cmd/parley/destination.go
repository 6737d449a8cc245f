package main

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"parley/internal/history"
)

// destination is a flag that says where to write something.
type destination string

const standardOutput = "-"

func (d *destination) Set(text string) error {
	if text == "" || strings.HasPrefix(text, "--") {
		return errors.New("the name is missing")
	}
	*d = destination(text)
	return nil
}

func (d *destination) String() string { return string(*d) }

func (*destination) Type() string { return "file|-" }

// create creates or empties the file, unless it is a history. Only its owner can read a new
// private file.
func (d destination) create(private bool) (*os.File, error) {
	if history.Owns(string(d)) {
		return nil, usagef("writing to %s would overwrite a history; name another file", d)
	}
	if private {
		return os.OpenFile(string(d), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	}
	return os.Create(string(d))
}

// is reports whether d is this existing file, under any name.
func (d destination) is(file string) bool {
	ours, err := os.Stat(string(d))
	other, _ := os.Stat(file) // a missing file is the same as none
	return err == nil && os.SameFile(ours, other)
}

var firstWord = regexp.MustCompile(`\w+|\S`)

// isForeign reports whether the file has contents, but neither the name of a report nor the
// beginning of this one. Users take --json for a switch, and write their program's name after it.
func (d destination) isForeign(report []byte) bool {
	if slices.Contains([]string{".csv", ".html", ".json", ".xml"}, filepath.Ext(string(d))) {
		return false
	}
	file, err := os.Open(string(d))
	if err != nil {
		return false
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, 512)) // creating it shows what is wrong
	word := firstWord.Find(head)
	return word != nil && !bytes.Equal(word, firstWord.Find(report))
}

// lateFile creates its file at the first Write. Work that fails before that leaves an old file.
type lateFile struct {
	to      destination
	private bool
	file    *os.File
}

func (l *lateFile) Write(p []byte) (n int, err error) {
	if l.file == nil {
		if l.file, err = l.to.create(l.private); err != nil {
			return 0, err
		}
	}
	return l.file.Write(p)
}

func (l *lateFile) Close() error {
	if l.file == nil {
		return nil
	}
	return l.file.Close()
}
