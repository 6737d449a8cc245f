package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// With too small a width, the editor would erase the rows above its draft.
func TestChatPlainKnowsItsWidth(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("needs tmux")
	}
	for name, before := range map[string]string{"no size": "stty rows 0 cols 0; ", "wider after Ctrl+Z": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address, _ := serveChat(t)
			bot, socket := joinBot(t, address), filepath.Join(t.TempDir(), "s")
			tmux := func(args ...string) string {
				out, err := exec.Command("tmux", append([]string{"-u", "-S", socket, "-f", os.DevNull}, args...)...).CombinedOutput()
				if err != nil {
					t.Fatalf("tmux %s: %v: %s", args, err, out)
				}
				return string(out)
			}
			shows := func(pattern string) {
				until(t, pattern, func() (bool, string) {
					screen := tmux("capture-pane", "-p", "-J")
					return regexp.MustCompile(pattern).MatchString(screen), screen
				})
			}
			tmux("new-session", "-d", "-x", "80", "-y", "30", "sh", "-i")
			defer tmux("kill-server")
			tmux("send-keys", before+"parley chat --plain --config "+os.DevNull+" alice@"+address, "Enter")
			shows("as alice")
			draft := "hello"
			if before == "" {
				tmux("send-keys", "C-z")
				shows("Stopped")
				tmux("resize-window", "-x", "120")
				tmux("send-keys", `while [ "$(stty size)" != "30 120" ]; do :; done; fg`, "Enter")
				shows(`\n> *\n`)
				draft = strings.Repeat("word ", 19) + draft
			}
			bot.Say(t.Context(), "one")
			shows("bot: one")
			tmux("send-keys", draft, "Left", "X")
			shows("hellXo")
			bot.Say(t.Context(), "two")
			shows(`bot: one *\nbot: two`)
		})
	}
}
