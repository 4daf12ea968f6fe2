package kit

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"
)

const repaintInterval = 100 * time.Millisecond

var Spinner = []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏")

// painter redraws lines in place on a terminal until it is closed.
type painter struct {
	out    io.Writer
	size   func() (width, height int)
	render func(now time.Time, frame int) []string // called by one goroutine at a time

	drawn int // number of lines on the terminal
	frame int
	stop  chan struct{}
	done  sync.WaitGroup
}

// NewPainter starts to draw the lines of render on out, cut to size.
func NewPainter(out io.Writer, size func() (int, int), render func(now time.Time, frame int) []string) *painter {
	p := &painter{out: out, size: size, render: render, stop: make(chan struct{})}
	p.done.Go(func() {
		tick := time.NewTicker(repaintInterval)
		defer tick.Stop()
		for {
			p.draw()
			select {
			case <-tick.C:
			case <-p.stop:
				return
			}
		}
	})
	return p
}

// Close stops the painter and draws the final state.
func (p *painter) Close() {
	close(p.stop)
	p.done.Wait()
	p.draw()
}

// draw replaces the previous drawing with a single write, so that the terminal does not flicker.
func (p *painter) draw() {
	lines := p.render(time.Now(), p.frame)
	p.frame++
	width, height := p.size()
	if height > 1 && len(lines) > height-1 {
		lines = lines[len(lines)-(height-1):] // the cursor cannot move above the top of the screen
	}
	var b strings.Builder
	if p.drawn > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", p.drawn)
	}
	for _, line := range lines {
		b.WriteString("\r\x1b[K" + cut(line, width) + "\n")
	}
	b.WriteString("\x1b[J") // erase the rest of a longer drawing
	p.drawn = len(lines)
	_, _ = io.WriteString(p.out, b.String())
}

// cut shortens a line to width characters, so that it does not wrap. A width of 0 means no limit.
func cut(line string, width int) string {
	runes := []rune(line)
	if width <= 0 || len(runes) <= width {
		return line
	}
	return string(runes[:width-1]) + "…"
}

// Terminal returns a function for the size of the terminal w. ok is false if w is not a terminal
// that can redraw lines.
func Terminal(w io.Writer) (size func() (width, height int), ok bool) {
	f, isFile := w.(*os.File)
	if !isFile || !term.IsTerminal(int(f.Fd())) || !enableEscapes(f) {
		return nil, false
	}
	return func() (int, int) {
		width, height, err := term.GetSize(int(f.Fd()))
		if err != nil {
			return 0, 0
		}
		return width, height
	}, true
}
