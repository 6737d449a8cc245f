package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"strings"
	"sync"
)

// The page is served as it lies here; there is no build step.
//
//go:embed page/index.html page/board.html page/assets
var page embed.FS

// policy lets the page load and reach only our own files and sockets, so no browser
// runs the text of a message.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// types are those of the files in the page; the system's own table may know others.
var types = map[string]string{
	".html": "text/html; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".svg":  "image/svg+xml",
}

// file is one file of the page, ready to be sent.
type file struct {
	plain, small []byte // small is compressed
	kind, tag    string
}

// Files answers requests for the files of a page, by their path in the address.
type Files map[string]*file

// allFiles has the files of all pages.
var allFiles = sync.OnceValue(func() Files {
	files := Files{}
	_ = fs.WalkDir(page, "page", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := page.ReadFile(name)
		files[strings.TrimPrefix(name, "page")] = newFile(content, types[path.Ext(name)])
		return err
	}) // what is embedded can be read
	return files
})

// filesOf returns the files of the page that begins with start.
func filesOf(start string) Files {
	files := maps.Clone(allFiles())
	files["/"] = files[start]
	maps.DeleteFunc(files, func(name string, _ *file) bool { return path.Ext(name) == ".html" })
	return files
}

// chatPage returns the files of the chat. If there is a class board, the page says so.
func chatPage(board bool) Files {
	files := filesOf("/index.html")
	if board {
		shown := bytes.Replace(files["/"].plain, []byte(`id="board" hidden`), []byte(`id="board"`), 1)
		files["/"] = newFile(shown, types[".html"])
	}
	return files
}

// BoardPage returns the files of the class board.
func BoardPage() Files { return filesOf("/board.html") }

func newFile(content []byte, kind string) *file {
	var small bytes.Buffer
	z, _ := gzip.NewWriterLevel(&small, gzip.BestCompression) // the level is one
	_, _ = z.Write(content)
	_ = z.Close()
	sum := sha256.Sum256(content)
	return &file{content, small.Bytes(), kind, `"` + hex.EncodeToString(sum[:8]) + `"`}
}

// protect sets the headers that restrict what a browser does with an answer.
func protect(header http.Header) {
	header.Set("Content-Security-Policy", policy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("X-DNS-Prefetch-Control", "off") // or Firefox looks up the host of each link that a stranger sends
}

// ServeHTTP implements [http.Handler].
func (files Files) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	protect(header)
	f := files[r.URL.Path]
	if f == nil {
		http.NotFound(w, r)
		return
	}
	// A new version is seen at once; an old one is not sent again.
	header.Set("Cache-Control", "no-cache")
	header.Set("Etag", f.tag)
	header.Set("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("If-None-Match"), f.tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	header.Set("Content-Type", f.kind)
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		header.Set("Content-Encoding", "gzip")
		_, _ = w.Write(f.small)
		return
	}
	_, _ = w.Write(f.plain)
}
