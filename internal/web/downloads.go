package web

import (
	_ "embed" // for the page
	"html/template"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

//go:embed downloads.html
var downloadsHTML string

var downloadsPage = template.Must(template.New("").Parse(downloadsHTML))

// downloadTime limits one download. A whole class may share one slow access point.
const downloadTime = 15 * time.Minute

// releaseFile matches the names of archives and packages, and captures system and processor.
var releaseFile = regexp.MustCompile(`^parley_[\w.+-]+_(windows|darwin|linux)_(amd64|arm64)\.(?:zip|tar\.gz|deb|rpm)$`)

const checksums = "SHA256SUMS"

// processors are the names that people know.
var processors = map[string]string{
	"windows amd64": "Intel or AMD", "windows arm64": "Arm, such as Snapdragon",
	"darwin amd64": "Intel", "darwin arm64": "Apple M1 or later",
	"linux amd64": "Intel or AMD", "linux arm64": "Arm",
}

// downloads is a folder with the files of a release. Its other files stay private.
type downloads string

// list answers with the page. It reads the folder each time, so new files need no restart.
func (dir downloads) list(w http.ResponseWriter, _ *http.Request) {
	type link struct{ Name, Processor string }
	var page struct {
		Files     map[string][]link // by system
		Checksums string
	}
	page.Files = make(map[string][]link)
	entries, _ := os.ReadDir(string(dir)) // the page says if there are no files
	for _, entry := range entries {
		if m := releaseFile.FindStringSubmatch(entry.Name()); m != nil {
			page.Files[m[1]] = append(page.Files[m[1]], link{m[0], processors[strings.Join(m[1:], " ")]})
		} else if entry.Name() == checksums {
			page.Checksums = checksums
		}
	}
	protect(w.Header())
	_ = downloadsPage.Execute(w, page) // fails if the browser has left
}

// send answers with one file.
func (dir downloads) send(w http.ResponseWriter, r *http.Request) {
	protect(w.Header())
	name := r.PathValue("file")
	switch {
	case name == "":
		w.Header().Set("Location", "../get") // relative, for a proxy with a sub-path
		w.WriteHeader(http.StatusFound)
	case name == checksums || releaseFile.MatchString(name):
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(downloadTime))
		if strings.Contains(r.Header.Get("Range"), ",") { // thousands of tiny ranges are much work
			r.Header.Del("Range")
		}
		http.ServeFile(w, r, filepath.Join(string(dir), name))
	default:
		http.NotFound(w, r)
	}
}
