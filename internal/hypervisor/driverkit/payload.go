package driverkit

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// WithPayload opens an image's payload, passes it to use, and closes it.
func WithPayload(image hypervisor.Image, open func() (hypervisor.Payload, error), use func(hypervisor.Payload) error) error {
	payload, err := open()
	if err != nil {
		return &sourceError{fmt.Errorf("open image %s: %w", image.ID, err)}
	}
	err = use(payload)
	if payload.Close != nil {
		err = errors.Join(err, payload.Close())
	}
	return err
}

// sourceError is an error of the data's source, which Host.Call does not blame on the host.
type sourceError struct{ err error }

func (e *sourceError) Error() string { return e.err.Error() }

// Local marks an error that happened on our side, so that Host.Call returns it unchanged.
func Local(err error) error { return &sourceError{err} }

// Source marks the errors of r, so that Host.Call can tell them from connection errors.
func Source(r io.Reader) io.Reader { return source{r} }

type source struct{ r io.Reader }

func (s source) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	if err != nil && err != io.EOF {
		err = &sourceError{fmt.Errorf("read the data to upload: %w", err)}
	}
	return n, err
}

// PartReader reads a part of a payload, and fails unless it has exactly the declared size. It
// returns the last bytes only after the source has ended, so a host never gets all of a bad part.
type PartReader struct {
	r    *bufio.Reader
	name string
	left int64
	err  error
}

// ReadPart returns a reader for the part with that name.
func ReadPart(name string, part hypervisor.Part) *PartReader {
	return &PartReader{r: bufio.NewReader(Source(part.Reader)), name: name, left: part.Size}
}

func (r *PartReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.r.Read(p)
	if r.left == hypervisor.UnknownSize {
		r.err = err
		return n, err
	}
	if r.left -= int64(n); r.left == 0 && err == nil {
		_, err = r.r.Peek(1)
	}
	if err == nil && r.left <= 0 || err == io.EOF && r.left != 0 {
		err = &sourceError{model.Errorf(model.CodeImageUploadError, "the image's part %s has the wrong size: it is incomplete or damaged", r.name).
			WithAction("upload the image again")}
	}
	if r.err = err; r.Err() != nil {
		return 0, err
	}
	return n, err
}

// Err returns the error that made reading fail. It is the cause of any error of the host.
func (r *PartReader) Err() error {
	if r.err == io.EOF {
		return nil
	}
	return r.err
}
