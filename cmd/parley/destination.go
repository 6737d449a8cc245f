package main

import (
	"errors"
	"io"
	"os"
	"regexp"
	"strings"

	"parley/internal/history"
)

// destination says where to write something.
type destination string

const standardOutput = "-"

// kind is a regular expression for the beginning of all files that one flag writes.
type kind string

// The kinds that several commands write.
const (
	captureKind    kind = `\n\r\r\n` // the first block of pcapng
	gradescopeKind kind = `\{\s*"(score|execution_time|output|tests)":`
)

// matches reports whether writing a file would replace nothing, or only an earlier one of this kind.
func (k kind) matches(name string) bool {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return true
	}
	file, err := os.Open(name)
	if err != nil {
		return true // creating it shows what is wrong
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, 512))
	return regexp.MustCompile(`^(\s*$|` + string(k) + `)`).Match(head)
}

// outputFlag sets a destination. It refuses the files of other kinds, because users take --json
// for a switch, and write the name of their program or data after it.
type outputFlag struct {
	to   *destination
	kind kind
}

func (o outputFlag) Set(name string) error {
	switch {
	case name == standardOutput:
	case name == "" || strings.HasPrefix(name, "--"):
		return errors.New("the name is missing")
	case history.Owns(name): // some of its files may be empty or missing
		return usagef("writing to %s would overwrite a history; name another file", name)
	case !o.kind.matches(name):
		return usagef("%s is not an earlier output of this kind; name another file, or delete this one", name)
	}
	*o.to = destination(name)
	return nil
}

func (o outputFlag) String() string { return string(*o.to) }

func (outputFlag) Type() string { return "file|-" }

// create creates or empties the file. Only its owner can read a new private file.
func (d destination) create(private bool) (*os.File, error) {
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

// lateFile creates its file at the first Write. Work that fails before that leaves an old file.
type lateFile struct {
	to      destination
	private bool
	wrap    func(file io.Writer) io.Writer // optional

	file *os.File
	out  io.Writer
}

func (l *lateFile) Write(p []byte) (n int, err error) {
	if l.file == nil {
		if l.file, err = l.to.create(l.private); err != nil {
			return 0, err
		}
		if l.out = l.file; l.wrap != nil {
			l.out = l.wrap(l.file)
		}
	}
	return l.out.Write(p)
}

func (l *lateFile) Close() error {
	if l.file == nil {
		return nil
	}
	return l.file.Close()
}
