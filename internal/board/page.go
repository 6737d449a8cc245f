package board

import (
	"cmp"
	secret "crypto/rand"
	"encoding/csv"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"parley/internal/web"
)

// New returns an empty board with a new secret. It takes a share of the server's memoryLimit, which
// is in bytes; 0 is no limit.
func New(memoryLimit int) *Board {
	b := &Board{Path: "/" + secret.Text() + "/", tiles: []*tile{}, students: []*student{}, numbers: rand.Perm(maxStudents)}
	b.room = min(maxRoom, cmp.Or(memoryLimit/memoryShare, maxRoom))
	pages := http.NewServeMux()
	files := web.BoardPage()
	pages.Handle("GET /assets/", files)
	pages.Handle("GET "+b.Path+"{$}", http.StripPrefix(strings.TrimSuffix(b.Path, "/"), files))
	pages.HandleFunc("GET "+b.Path+"state.json", b.serveState)
	pages.HandleFunc("GET "+b.Path+"students.csv", b.serveTable)
	b.pages = pages
	return b
}

// ServeHTTP implements [http.Handler].
func (b *Board) ServeHTTP(w http.ResponseWriter, r *http.Request) { b.pages.ServeHTTP(w, r) }

// common is a rule of the summary.
type common struct {
	fault
	Connections int `json:"connections"`
}

// serveState answers with everything that the page shows.
func (b *Board) serveState(w http.ResponseWriter, _ *http.Request) {
	now := time.Now()
	var state []byte
	b.look(now, func() {
		for _, t := range b.tiles {
			t.Silent = int(now.Sub(t.heard).Seconds())
		}
		state, _ = json.Marshal(map[string]any{ // these types have no errors
			"steps": stepNames, "tiles": b.tiles, "students": b.students, "faults": b.summary(),
		})
	})
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(state)
}

// summary returns the broken rules, the most common one first.
func (b *Board) summary() []common {
	const example = "for example: " // others break the rule in another way
	all := []common{}
	for _, t := range b.tiles {
		for _, f := range t.Faults {
			i := slices.IndexFunc(all, func(c common) bool { return c.Rule == f.Rule })
			if i < 0 {
				i, all = len(all), append(all, common{fault: f})
			}
			if all[i].Connections++; all[i].Text != f.Text {
				all[i].Text = example + strings.TrimPrefix(all[i].Text, example)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b common) int { return cmp.Compare(b.Connections, a.Connections) })
	return all
}

// serveTable answers with the table of students as CSV.
func (b *Board) serveTable(w http.ResponseWriter, _ *http.Request) {
	rows := [][]string{append([]string{"name"}, stepNames...)}
	b.look(time.Now(), func() {
		for _, s := range b.students {
			row := []string{s.Name}
			for i := range stepNames {
				row = append(row, []string{"", "yes"}[s.Steps>>i&1])
			}
			rows = append(rows, row)
		}
	})
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="students.csv"`)
	_ = csv.NewWriter(w).WriteAll(rows) // a browser that has left needs no table
}
