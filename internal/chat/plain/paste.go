package plain

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"unicode/utf8"

	"parley/internal/chat"
	"parley/internal/chat/uplink"
	"parley/internal/terminal"
)

// longestInserted limits the bytes of a paste in the editor, which copies its line for each one.
const longestInserted = 2000

// labelStart begins each label, and [paint] shows it as a bracket. Nobody can type or paste a
// label, because [terminal.Keys] replaces this character.
const labelStart = utf8.RuneError

func paint(line []rune, _ int) []rune {
	return []rune(painted.Replace(string(line)))
}

// painted also keeps emoji apart. A terminal may join several into one, but readline counts the width
// of each, and would erase a row too many.
var painted = strings.NewReplacer(string(labelStart), "[", "\u200d", "\u200c")

// pastes are the texts for which the editor's current line has only a label.
type pastes struct {
	mu    sync.Mutex // guards the rest
	pairs []string   // label, text, label, text
	count int        // of all labels, so that one from the input history matches no later paste
}

// insert returns one short line itself, and a label for more. A line that begins with two slashes
// gets a label too, because Enter would remove one.
func (p *pastes) insert(lines []string) string {
	if text := terminal.OneLine(lines); len(lines) <= 1 && len(text) <= longestInserted && !strings.HasPrefix(text, "//") {
		return text
	}
	return p.label(strings.Join(lines, "\n"), len(lines))
}

// hold returns a label for a text that continues the line in the editor.
func (p *pastes) hold(text string) string { return p.label(text, len(terminal.Lines("."+text))) }

func (p *pastes) label(text string, lines int) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count++
	label := fmt.Sprintf("%cpaste %d: %s]", labelStart, p.count, chat.Count(lines, "line"))
	p.pairs = append(p.pairs, label, text)
	return label
}

// show returns a text for the editor: the start of the first line, and a label for the rest.
func (p *pastes) show(text string) string {
	shown := text[:min(strings.IndexAny(text+"\r", "\r\n"), longestInserted)]
	for len(shown) < len(text) && !utf8.RuneStart(text[len(shown)]) {
		shown = shown[:len(shown)-1]
	}
	return terminal.OneLine([]string{shown}) + p.hold(text[len(shown):])
}

func (p *pastes) expand(line string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.NewReplacer(p.pairs...).Replace(line)
}

func (p *pastes) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pairs = nil
}

// submit is [chat.Chat.Enter] for a line that may have labels. It runs no command from
// them, but leaves one that the user may have typed in the editor.
func (d *display) submit(line string) error {
	if s := d.Status; d.opts.Script && s.State == uplink.Online && s.Err != nil && !chat.IsCommand(line) {
		return fmt.Errorf("not sent without your name: %w", s.Err) // the old connection may still have it (P-11)
	}
	if d.editor == nil || !strings.ContainsRune(line, labelStart) {
		d.pastes.forget()
		return d.Enter(line)
	}
	first, rest := chat.CutCommand(d.pastes.expand(line))
	if err := d.submitPasted(line, first); err != nil {
		d.editor.SetDefault(line) // after "/mgs bob", the rest alone would go to everyone
		return err
	}
	if d.pastes.forget(); rest == "" {
		return nil
	}
	d.editor.SetDefault(d.pastes.show(rest))
	if command, args := chat.Split(chat.TrimCommand(first)); command == "/msg" && chat.IsCommand(line) {
		name, _ := chat.Split(args)
		return d.Enter("/msg " + name) // the rest may be for the same person
	}
	return nil
}

// submitPasted runs or sends a text, which the editor has shown as line.
func (d *display) submitPasted(line, text string) error {
	switch {
	case strings.ContainsRune(text, labelStart):
		return errors.New("a paste is incomplete or from an earlier line; erase it and paste it again")
	case chat.IsCommand(line): // after "/msg bob ", no line may go to everyone
		return d.Enter(terminal.OneLine(terminal.Lines(text)))
	case d.Paste != nil:
		return errors.New("another paste is still leaving; try again later")
	}
	if strings.HasPrefix(line, "/") {
		text = text[1:]
	}
	d.SendPaste(terminal.Lines(text))
	return nil
}

// withoutPastes returns the lines of a terminal without an editor. It refuses lines that arrive
// faster than a person types, as the menu does (decision 37).
func (d *display) withoutPastes(ctx context.Context, next func() (string, error)) func() (string, error) {
	lines := make(chan string, 1)
	var end error // valid once lines is closed
	go func() {
		defer close(lines)
		for end == nil {
			var line string
			if line, end = next(); end == nil {
				select {
				case lines <- line:
				case <-ctx.Done():
					end = ctx.Err()
				}
			}
		}
	}()
	return func() (string, error) {
		for line := range lines {
			more := terminal.DiscardBurst(lines, terminal.PasteGap)
			if more == 0 {
				return line, nil
			}
			if d.opts.Discard != nil {
				d.opts.Discard() // a last line without a line break would begin the next message
			}
			d.call(ctx, func() {
				d.println(fmt.Sprintf("! not sent: %d lines arrived at once; enter one at a time, or use parley send", 1+more))
			})
		}
		return "", end
	}
}

// withoutCutLines refuses the lines whose end the terminal may have dropped.
func (d *display) withoutCutLines(ctx context.Context, next func() (string, error)) func() (string, error) {
	return func() (string, error) {
		for {
			if line, err := next(); len(line) != terminal.LongestLine {
				return line, err
			}
			d.call(ctx, func() { d.println("! not sent: " + terminal.ErrCut.Error()) })
		}
	}
}
