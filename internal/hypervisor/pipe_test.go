package hypervisor

import (
	"errors"
	"io"
	"testing"
)

func TestPipeReturnsTheFirstError(t *testing.T) {
	cause, consequence := errors.New("cause"), errors.New("consequence")
	ofReader := Pipe(func(w io.Writer) error { _, _ = w.Write([]byte("disk")); return consequence }, func(io.Reader) error { return cause })
	ofWriter := Pipe(func(io.Writer) error { return cause }, func(r io.Reader) error { _, _ = io.ReadAll(r); return consequence })
	if !errors.Is(ofReader, cause) || !errors.Is(ofWriter, cause) {
		t.Errorf("got %q if the reader fails and %q if the writer does, want %q", ofReader, ofWriter, cause)
	}
}
