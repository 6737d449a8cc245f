package main

import (
	"os"
	"strings"
	"testing"
)

// With too small a width, the editor would erase the rows above its draft.
func TestChatPlainKnowsItsWidth(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]string{"no size": "stty rows 0 cols 0; ", "wider after Ctrl+Z": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tmux, shows := ownTmux(t)
			address, _ := serveChat(t)
			bot := joinBot(t, address)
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

// The draft needs fewer rows after a resize during Ctrl+Z, and a message waits to be printed.
func TestChatPlainRedrawsAtItsNewWidth(t *testing.T) {
	t.Parallel()
	tmux, shows := ownTmux(t)
	address, _ := serveChat(t)
	bot := joinBot(t, address)
	tmux("new-session", "-d", "-x", "60", "-y", "40", "sh", "-i")
	defer tmux("kill-server")
	tmux("send-keys", "parley chat --plain --config "+os.DevNull+" alice@"+address, "Enter")
	shows("as alice")
	bot.Say(t.Context(), "one")
	shows("bot: one")
	tmux("send-keys", strings.Repeat("x", 590)+"y", "C-z")
	shows("Stopped")
	bot.Say(t.Context(), "two")
	tmux("resize-window", "-x", "600")
	tmux("send-keys", `while [ "$(stty size)" != "40 600" ]; do :; done; fg`, "Enter")
	shows(`(?s)bot: one.*bot: two *\n> x+y`)
}
