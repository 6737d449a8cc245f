package web_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"parley/internal/web"
)

const macArchive = "parley_1.0.0-rc.1_darwin_arm64.tar.gz"

// offer serves a folder under the path /chat. Each file contains its name.
func offer(t *testing.T, writeTimeout time.Duration) (url string) {
	dir := t.TempDir()
	for _, name := range []string{macArchive, "parley_1.0.0_windows_amd64.zip", "SHA256SUMS", "grades.csv"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(name), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s := httptest.NewUnstartedServer(http.StripPrefix("/chat", web.New(web.Options{Downloads: dir})))
	s.Config.WriteTimeout = writeTimeout
	s.Start()
	t.Cleanup(s.Close)
	return s.URL + "/chat/"
}

func TestDownloads(t *testing.T) {
	url := offer(t, 0)
	page := get(t, url+"get/").body
	order := `(?s)<h2>Windows.*amd64\.zip.*Run anyway.*<h2>macOS.*darwin_arm64.*Apple M1.*quarantine.*<h2>Linux.*no file.*SHA256SUMS`
	if !regexp.MustCompile(order).MatchString(page) || strings.Contains(page, "grades") {
		t.Errorf("the page does not list the release by system:\n%s", page)
	}
	for _, link := range address.FindAllStringSubmatch(page, -1) {
		got := get(t, url+strings.TrimPrefix(link[1], "./"))
		if name, isFile := strings.CutPrefix(link[1], "get/"); got.status != http.StatusOK || isFile && got.body != name {
			t.Errorf("%s: %d %.50q", link[1], got.status, got.body)
		}
	}
	for _, name := range []string{"grades.csv", "parley_1%2F..%2F" + macArchive, macArchive + "%2F..%2Fgrades.csv", "parley_2_linux_amd64.deb"} {
		if got := get(t, url+"get/"+name); got.status != http.StatusNotFound {
			t.Errorf("%s: %d %q, want 404", name, got.status, got.body)
		}
	}
}

// A download can be resumed, but a client cannot demand thousands of pieces.
func TestOneRangeAtMost(t *testing.T) {
	url := offer(t, 0) + "get/" + macArchive
	for ranges, want := range map[string]int{"bytes=1-": http.StatusPartialContent, "bytes=0-0,2-2": http.StatusOK} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		request.Header.Set("Range", ranges)
		got, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if got.Body.Close(); got.StatusCode != want {
			t.Errorf("%s: status %d, want %d", ranges, got.StatusCode, want)
		}
	}
}

func TestDownloadHasMoreTimeThanAPage(t *testing.T) {
	if got := get(t, offer(t, time.Nanosecond)+"get/"+macArchive); got.body != macArchive {
		t.Errorf("got %d %q", got.status, got.body)
	}
}
