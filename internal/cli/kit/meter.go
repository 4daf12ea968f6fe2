package kit

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// meter shows the progress of an upload by counting the bytes that are read from the file.
type meter struct {
	io.Reader
	label string
	total int64 // bytes
	start time.Time
	read  atomic.Int64
}

// NewMeter shows the progress of reading r until done is called. Without a terminal
// it prints one line at the end.
func (d *ProgressDisplay) NewMeter(r io.Reader, label string, total int64) (m *meter, done func()) {
	m = &meter{Reader: r, label: label, total: total, start: time.Now()}
	if d.Quiet {
		return m, func() {}
	}
	size, ok := Terminal(d.W)
	if !ok {
		return m, func() { fmt.Fprintln(d.W, m.text(time.Now())) }
	}
	p := NewPainter(d.W, size, func(now time.Time, _ int) []string { return []string{m.text(now)} })
	return m, p.Close
}

// Read implements io.Reader.
func (m *meter) Read(b []byte) (int, error) {
	n, err := m.Reader.Read(b)
	m.read.Add(int64(n))
	return n, err
}

// text describes the amount, the speed and the duration.
func (m *meter) text(now time.Time) string {
	read, elapsed := m.read.Load(), now.Sub(m.start)
	percent := int64(100)
	if m.total > 0 {
		percent = read * 100 / m.total
	}
	rate := int64(float64(read) / max(elapsed.Seconds(), 1e-3))
	return fmt.Sprintf("%s: %s of %s (%d%%), %s/s, %s", m.label,
		BytesText(read), BytesText(m.total), percent, BytesText(rate), DurationText(elapsed))
}
