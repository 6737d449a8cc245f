package chat

import (
	"fmt"
	"html"
	"strings"
	"unicode/utf8"
)

// altered lists common ways to alter a text, and their causes.
var altered = []struct {
	why string
	do  func(text string) string
}{
	{"it escapes the text for HTML", html.EscapeString},
	{"it removes letters from the start of the text, as Python's lstrip(\"msg \") does", func(text string) string { return strings.TrimLeft(text, "msg ") }},
	{"it removes the word `msg` from the text too", func(text string) string { return strings.ReplaceAll(text, "msg ", "") }},
	{"it replaces several spaces with one", func(text string) string { return strings.Join(strings.Fields(text), " ") }},
	{"it removes the spaces at the start of the text", func(text string) string { return strings.TrimLeft(text, " ") }},
	{"it converts the text to lower case", strings.ToLower},
	{"it drops every byte that is not ASCII", func(text string) string { return swapped(text, "", "") }},
	{"it replaces every character that is not ASCII with ?", func(text string) string { return swapped(text, "?", "") }},
	{"it replaces every byte that is not ASCII with ?", func(text string) string { return swapped(text, "", "?") }},
	{"it decodes the text as ASCII instead of UTF-8", func(text string) string { return swapped(text, "", "\ufffd") }},
	{"it decodes the text as Latin-1 instead of UTF-8", latin1},
	{"it encodes the text as Latin-1 instead of UTF-8", notUTF8},
}

// swapped replaces each character, or each byte, that is not ASCII.
func swapped(text, character, octet string) string {
	var out strings.Builder
	for _, c := range text {
		switch {
		case c < utf8.RuneSelf:
			out.WriteRune(c)
		default:
			out.WriteString(character + strings.Repeat(octet, utf8.RuneLen(c)))
		}
	}
	return out.String()
}

func latin1(text string) string {
	var out strings.Builder
	for i := range len(text) {
		out.WriteRune(rune(text[i]))
	}
	return out.String()
}

// notUTF8 returns a text with one byte for each character.
func notUTF8(text string) string {
	var out strings.Builder
	for _, c := range text {
		if c > 0xff {
			c = '?'
		}
		out.WriteByte(byte(c))
	}
	return out.String()
}

// whyAltered returns a function that explains how a server has altered this text.
func whyAltered(text string) func(line string) string {
	return func(line string) string {
		_, got := senderAndText(line)
		var whys []string
		for _, a := range altered {
			if got == a.do(text) && got != text {
				whys = append(whys, a.why)
			}
		}
		switch {
		case len(whys) == 1:
			return whys[0]
		case got == "" || len(whys) > 1:
			return ""
		case strings.HasPrefix(text, got):
			return fmt.Sprintf("it forwarded only the first %d of %d bytes", len(got), len(text))
		case strings.HasSuffix(text, got):
			return fmt.Sprintf("it forwarded only the last %d of %d bytes", len(got), len(text))
		case strings.ContainsRune(got, utf8.RuneError):
			return "it decodes the text with an encoding other than UTF-8, or decodes each segment separately"
		}
		return ""
	}
}

// senderAndText splits a message into its sender and its text.
func senderAndText(line string) (sender, text string) {
	_, rest, _ := strings.Cut(line, " ")
	sender, text, _ = strings.Cut(rest, " ")
	return sender, text
}
