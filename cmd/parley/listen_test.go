package main

import (
	"strings"
	"testing"

	"parley/client"
)

func TestListenEscapesJSON(t *testing.T) {
	got := messageJSON(client.Message{Text: "é\x1b\u009b\u202e\U000e0041"})
	if want := `"text":"é\u001b\u009b\u202e\udb40\udc41"}`; !strings.HasSuffix(got, want) {
		t.Errorf("got %s, want the end %s", got, want)
	}
}
