// Package logtext prepares what a node has logged for people to read. It is pure.
package logtext

import (
	"bytes"
	"regexp"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// maxLine is the length in bytes above which a line is left out. Cutting it could cut a secret, which
// could then not be masked.
const maxLine = 256 << 10

const tooLong = "[a line of more than 256 KiB was left out]"

// colors matches the escape sequences with which programs color their output.
var colors = regexp.MustCompile(`\x1b\[[0-9;]*[A-Za-z]`)

// Lines turns the pieces of a log into whole, printable lines, and drops empty ones.
type Lines struct {
	// Since drops the older lines. A line that does not start with a time belongs to the one before.
	Since time.Time

	partial  []byte
	overlong bool
	recent   bool
}

// Add returns the lines that a piece completes.
func (l *Lines) Add(piece []byte) string {
	var out strings.Builder
	for part := range bytes.Lines(piece) {
		if l.partial = append(l.partial, part...); len(l.partial) > maxLine {
			l.partial, l.overlong = nil, true
		}
		if bytes.HasSuffix(part, []byte("\n")) {
			out.WriteString(l.End())
		}
	}
	return out.String()
}

// End returns the last line, if it was not complete.
func (l *Lines) End() string {
	line := strings.TrimRight(model.Printable(colors.ReplaceAllString(string(l.partial), "")), "\n")
	if l.overlong {
		line = tooLong
	}
	l.partial, l.overlong = l.partial[:0], false
	if at, ok := timeOf(line); ok {
		l.recent = !at.Before(l.Since.Truncate(time.Second))
	}
	if line == "" || !l.Since.IsZero() && !l.recent {
		return ""
	}
	return line + "\n"
}

// timeOf reads the time at the start of a line. Before systemd 255, journalctl writes the zone without a colon.
func timeOf(line string) (_ time.Time, ok bool) {
	word, _, _ := strings.Cut(line, " ")
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05-0700"} {
		if at, err := time.Parse(layout, word); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}
