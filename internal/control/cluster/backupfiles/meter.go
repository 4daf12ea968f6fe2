package backupfiles

import (
	"errors"
	"io"

	"github.com/pleiad/pleiad/internal/model"
)

// Meter counts what is read, and lets Check refuse it. ended is set at the end of the stream.
type Meter struct {
	From  io.Reader
	Size  int64
	Check func(size int64, ended bool) error
}

func (m *Meter) Read(p []byte) (int, error) {
	n, err := m.From.Read(p)
	m.Size += int64(n)
	if refusal := m.Check(m.Size, errors.Is(err, io.EOF)); refusal != nil {
		return 0, refusal
	}
	return n, err
}

// Exactly returns the first bytes of r, and fails if it has fewer.
func Exactly(want int64, r io.Reader) io.Reader {
	return &Meter{From: io.LimitReader(r, want), Check: func(size int64, ended bool) error {
		if ended && size < want {
			return model.Errorf(model.CodeInvalidEntity, "the backup ended after %d of %d bytes", size, want)
		}
		return nil
	}}
}
