package hypervisor

import (
	"errors"
	"io"
)

var errReaderEnded = errors.New("the reader ended the copy")

// Pipe connects a function that writes to one that reads. If both fail, the error of the
// writer is returned, since it caused the other.
func Pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	r, w := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := write(w)
		w.CloseWithError(err) // nil means EOF
		written <- err
	}()
	err := read(r)
	r.CloseWithError(errReaderEnded)
	if failed := <-written; failed != nil && !errors.Is(failed, errReaderEnded) {
		return failed
	}
	return err
}
