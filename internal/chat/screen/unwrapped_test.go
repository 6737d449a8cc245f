package screen

import (
	"bytes"
	"strings"
	"testing"

	"github.com/charmbracelet/x/vt"
)

type recorded struct {
	file
	out *bytes.Buffer
}

func (r recorded) Write(b []byte) (int, error) { return r.out.Write(b) }

// A terminal drops a character that it does not know. The renderer then moves relative to the cursor.
func TestUnknownCharactersMoveNoRow(t *testing.T) {
	const unknown = "\U0001e030"
	var out bytes.Buffer
	unwrapped{recorded{out: &out}}.Write([]byte("eve: " + strings.Repeat(unknown, 4) + "\n\x1b[4Dbob: hi"))
	terminal := vt.NewEmulator(40, 2)
	terminal.WriteString(strings.ReplaceAll(out.String(), unknown, ""))
	if got := terminal.String(); !strings.Contains(got, "\n     bob: hi") {
		t.Errorf("the second row has lost its indent:\n%s", got)
	}
}
