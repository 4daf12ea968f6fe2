package kit

import (
	"strings"
	"testing"
)

func TestSeveralAnswersInUTF16(t *testing.T) {
	p := &Prompter{in: strings.NewReader("\xff\xfe\x0a\x4e\n\x00b\x00")} // the first letter contains the byte of a line break
	for _, want := range []string{"上", "b"} {
		if got, err := p.scanLine(); got != want || err != nil {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
}
