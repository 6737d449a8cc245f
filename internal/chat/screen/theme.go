package screen

import (
	"hash/crc32"
	"image/color"
	"math"

	"github.com/charmbracelet/colorprofile"
	"github.com/charmbracelet/x/ansi"
)

// minContrast is the contrast ratio that WCAG 2 requires for text.
const minContrast = 4.5

// scheme is colours by their number in a terminal.
type scheme struct {
	quiet, accent, good, bad uint8
	names                    []uint8
}

var (
	onDark    = scheme{247, 75, 114, 210, []uint8{216, 179, 150, 78, 80, 117, 147, 183, 212, 186}}
	onLight   = scheme{241, 25, 22, 124, []uint8{88, 94, 58, 22, 23, 25, 56, 91, 125, 60}}
	onUnknown = scheme{243, 63, 29, 131, []uint8{131, 29, 63, 98, 163}} // readable on black and on white
	onDark16  = scheme{7, 14, 10, 9, []uint8{10, 11, 13, 14, 2, 3, 6}}
	onLight16 = scheme{0, 4, 4, 1, []uint8{1, 4, 5}}
)

// style is the look of a text. No style has a background, and none is the only sign of
// anything.
type style ansi.Style

var (
	normal   style
	bold     = style(ansi.Style{}.Bold())
	selected = style(ansi.Style{}.Reverse(true))
)

func (s style) of(text string) string {
	if len(s) == 0 || text == "" {
		return text
	}
	return ansi.Style(s).Styled(text)
}

type theme struct {
	quiet, accent, good, bad style
	names                    []style
}

// newTheme returns the styles for a terminal. background is nil if it is unknown. The
// terminal's text colour replaces each colour that has too little contrast.
func newTheme(profile colorprofile.Profile, background color.Color) theme {
	ink := func(base style, number uint8) style {
		var c color.Color = ansi.IndexedColor(number)
		switch {
		case profile == colorprofile.ANSI:
			c = ansi.BasicColor(number) // only the terminal knows how it looks
		case profile < colorprofile.ANSI, background != nil && contrast(c, background) < minContrast:
			return base
		case profile == colorprofile.TrueColor:
			c = color.RGBAModel.Convert(c)
		}
		return append(style(ansi.Style{}.ForegroundColor(c)), base...)
	}
	s := schemeFor(profile, background)
	t := theme{quiet: ink(normal, s.quiet), accent: ink(bold, s.accent), good: ink(normal, s.good), bad: ink(normal, s.bad)}
	for _, number := range s.names {
		t.names = append(t.names, ink(normal, number))
	}
	return t
}

func schemeFor(profile colorprofile.Profile, background color.Color) scheme {
	light := background != nil && contrast(background, color.Black) > contrast(background, color.White)
	switch {
	case profile == colorprofile.ANSI && light:
		return onLight16
	case profile == colorprofile.ANSI:
		return onDark16
	case background == nil:
		return onUnknown
	case light:
		return onLight
	}
	return onDark
}

// person returns the style of a name, which is the same in every run.
func (t theme) person(name string) style {
	return t.names[crc32.ChecksumIEEE([]byte(name))%uint32(len(t.names))]
}

// contrast returns the contrast ratio of WCAG 2, from 1 to 21.
func contrast(a, b color.Color) float64 {
	x, y := luminance(a)+0.05, luminance(b)+0.05
	return max(x, y) / min(x, y)
}

func luminance(c color.Color) float64 {
	linear := func(channel uint32) float64 {
		v := float64(channel) / 0xffff
		if v <= 0.04045 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}
	r, g, b, _ := c.RGBA()
	return 0.2126*linear(r) + 0.7152*linear(g) + 0.0722*linear(b)
}
