package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// tree has the contents of files by their paths. It has no owners, modes or times, so those of the
// building machine cannot get into a release.
type tree map[string][]byte

func readTree(dir string, names []string) (t tree, err error) {
	t = tree{}
	for _, name := range names {
		if t[name], err = os.ReadFile(filepath.Join(dir, name)); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// add puts files into a folder of t, and returns t.
func (t tree) add(dir string, files tree) tree {
	for name, content := range files {
		t[path.Join(dir, name)] = content
	}
	return t
}

func (t tree) names() []string { return slices.Sorted(maps.Keys(t)) }

// modeOf makes only the program executable. Some files in usr/share have its name too.
func modeOf(name string) fs.FileMode {
	if strings.TrimSuffix(path.Base(name), ".exe") == "parley" && !strings.HasPrefix(name, "usr/share/") {
		return 0o755
	}
	return 0o644
}

func (t tree) write(dir string) error {
	for name, content := range t {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, content, modeOf(name)); err != nil {
			return err
		}
	}
	return nil
}

// checksums returns what sha256sum prints.
func (t tree) checksums() (lines []byte) {
	for _, name := range t.names() {
		lines = fmt.Appendf(lines, "%x  %s\n", sha256.Sum256(t[name]), name)
	}
	return lines
}

// tar returns an archive that begins with the given entries, which have no contents.
func (t tree) tar(date time.Time, entries ...tar.Header) ([]byte, error) {
	for _, name := range t.names() {
		entries = append(entries, tar.Header{Name: name, Mode: int64(modeOf(name)), Size: int64(len(t[name]))})
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, entry := range entries {
		entry.ModTime = date
		if err := w.WriteHeader(&entry); err != nil {
			return nil, err
		}
		if _, err := w.Write(t[entry.Name]); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return archive.Bytes(), err
}

func (t tree) zip(date time.Time) ([]byte, error) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, name := range t.names() {
		entry := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: date}
		entry.SetMode(modeOf(name))
		file, err := w.CreateHeader(entry)
		if err != nil {
			return nil, err
		}
		if _, err := file.Write(t[name]); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return archive.Bytes(), err
}

func gzipped(content []byte, level int) []byte {
	var small bytes.Buffer
	w, _ := gzip.NewWriterLevel(&small, level) // the levels are constants
	_, _ = w.Write(content)                    // a buffer takes everything
	_ = w.Close()
	return small.Bytes()
}
