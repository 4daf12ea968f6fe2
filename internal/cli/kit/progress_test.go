package kit

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// screen is a terminal that interprets the escape sequences of a painter.
type screen struct {
	mu    sync.Mutex
	lines []string
	row   int
}

func (s *screen) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text := string(b)
	for text != "" {
		var up int
		switch {
		case strings.HasPrefix(text, "\r\x1b[K"):
			s.put("")
			text = text[len("\r\x1b[K"):]
		case strings.HasPrefix(text, "\x1b[J"):
			s.lines = s.lines[:min(s.row, len(s.lines))]
			text = text[len("\x1b[J"):]
		case strings.HasPrefix(text, "\x1b["):
			if _, err := fmt.Sscanf(text, "\x1b[%dA", &up); err != nil {
				return 0, err
			}
			s.row -= up
			text = text[strings.Index(text, "A")+1:]
		case text[0] == '\n':
			s.row++
			text = text[1:]
		default:
			end := strings.IndexAny(text, "\n\r\x1b")
			if end < 0 {
				end = len(text)
			}
			s.put(text[:end])
			text = text[end:]
		}
	}
	return len(b), nil
}

func (s *screen) put(text string) {
	for len(s.lines) <= s.row {
		s.lines = append(s.lines, "")
	}
	s.lines[s.row] = text
}

func (s *screen) text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.lines, "\n")
}

// TestPainter checks that a drawing replaces the previous one and fits on the screen.
func TestPainter(t *testing.T) {
	var mu sync.Mutex
	lines := []string{"one", "two", "three"}
	out := &screen{}
	drawn := make(chan struct{}, 1000)
	p := NewPainter(out, func() (int, int) { return 6, 4 }, func(time.Time, int) []string {
		mu.Lock()
		defer mu.Unlock()
		drawn <- struct{}{}
		return lines
	})
	<-drawn
	<-drawn
	mu.Lock()
	lines = []string{"0", "1", "a long line", "longer"}
	mu.Unlock()
	for len(drawn) > 0 {
		<-drawn
	}
	<-drawn
	<-drawn
	mu.Lock()
	lines = lines[1:3]
	mu.Unlock()
	p.Close()
	if got, want := out.text(), "1\na lon…"; got != want {
		t.Errorf("got screen %q, want %q", got, want)
	}
}

func TestTexts(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{BytesText(0), "0 B"},
		{BytesText(1023), "1023 B"},
		{BytesText(1536), "1.5 KiB"},
		{BytesText(3 << 40), "3.0 TiB"},
		{DurationText(-time.Second), "0.0s"},
		{DurationText(1500 * time.Millisecond), "1.5s"},
		{DurationText(59990 * time.Millisecond), "1m00s"},
		{DurationText(59*time.Minute + 59900*time.Millisecond), "1h00m"},
		{DurationText(192 * time.Second), "3m12s"},
		{DurationText(62 * time.Minute), "1h02m"},
		{OneLine("a\n\x1b[2Jb\tc"), `a \x1b[2Jb c`},
		{cut("äöü", 2), "ä…"},
		{UsageText([]types.QuotaLineItem{{Key: "vm", Value: 2, Unit: "COUNT"}}, nil), "vm: 0 COUNT of 2 COUNT"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}

func TestTaskWarnings(t *testing.T) {
	var out strings.Builder
	w := TaskWaiter{Progress: &ProgressDisplay{W: &out, Quiet: true}}
	task := types.Task{State: types.TaskCompleted, Steps: []types.Step{{Warnings: []types.Error{{Code: "Code", Message: "cause", Action: "action"}}}}}
	if _, err := w.Follow(t.Context(), task, ""); err != nil || out.String() != "Warning: Code: cause (action)\n" {
		t.Errorf("got %q, %v, want the warning", out.String(), err)
	}
}
