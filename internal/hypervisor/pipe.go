package hypervisor

import (
	"errors"
	"io"
	"sync/atomic"
)

var errReaderEnded = errors.New("the reader ended the copy")

// Pipe connects a function that writes to one that reads. If both fail, it returns the
// error that caused the other.
func Pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	r, w := io.Pipe()
	written := make(chan error, 1)
	out := &pipeWriter{w: w}
	go func() {
		err := write(out)
		w.CloseWithError(err) // nil means EOF
		written <- err
	}()
	err := read(r)
	r.CloseWithError(errReaderEnded)
	failed := <-written
	readerFailedFirst := err != nil && out.cut.Load()
	if failed != nil && !readerFailedFirst && !errors.Is(failed, errReaderEnded) {
		return failed
	}
	return err
}

// pipeWriter remembers that the reader has ended, because drivers replace the errors that they get.
type pipeWriter struct {
	w   io.Writer
	cut atomic.Bool
}

func (p *pipeWriter) Write(data []byte) (int, error) {
	n, err := p.w.Write(data)
	p.cut.Store(err != nil)
	return n, err
}
