package logtext

import (
	"strings"
	"testing"
	"time"
)

func TestLines(t *testing.T) {
	noon := time.Date(2026, 10, 1, 12, 0, 0, 5e8, time.UTC)
	for name, c := range map[string]struct {
		since  time.Time
		pieces []string
		want   []string // after each piece, and at the end
	}{
		"whole lines only":   {pieces: []string{"\na se", "cret\nla", "st"}, want: []string{"", "a secret\n", "", "last\n"}},
		"a split character":  {pieces: []string{"\xc3", "\xa4\n"}, want: []string{"", "ä\n", ""}},
		"terminal's control": {pieces: []string{"\x1b[31mred\x1b[0m\a\u202e\tx\xff\r\n"}, want: []string{`red\a\u202e` + "\tx" + `\xff` + "\n", ""}},
		"an overlong line":   {pieces: []string{strings.Repeat("x", maxLine+1), "tail\nnext\n"}, want: []string{"", tooLong + "\nnext\n", ""}},
		"since": {
			since:  noon,
			pieces: []string{"2026-10-01T11:59:59+0000 old\n  more\n", "2026-10-01T12:00:00+00:00 new\n  more\n", "2026-10-01T13:00:00.1+02:00 old\n"},
			want:   []string{"", "2026-10-01T12:00:00+00:00 new\n  more\n", "", ""},
		},
	} {
		lines := Lines{Since: c.since}
		var got []string
		for _, piece := range c.pieces {
			got = append(got, lines.Add([]byte(piece)))
		}
		if got = append(got, lines.End()); strings.Join(got, "|") != strings.Join(c.want, "|") {
			t.Errorf("%s: got %.80q, want %q", name, got, c.want)
		}
	}
}
