package backups

import (
	"errors"
	"io"

	"github.com/pleiad/pleiad/internal/model"
)

// meter counts what is read, and lets check refuse it. ended is set at the end of the stream.
type meter struct {
	from  io.Reader
	size  int64
	check func(size int64, ended bool) error
}

func (m *meter) Read(p []byte) (int, error) {
	n, err := m.from.Read(p)
	m.size += int64(n)
	if refusal := m.check(m.size, errors.Is(err, io.EOF)); refusal != nil {
		return 0, refusal
	}
	return n, err
}

// exactly returns the first bytes of r, and fails if it has fewer.
func exactly(want int64, r io.Reader) io.Reader {
	return &meter{from: io.LimitReader(r, want), check: func(size int64, ended bool) error {
		if ended && size < want {
			return model.Errorf(model.CodeInvalidEntity, "the backup ended after %d of %d bytes", size, want)
		}
		return nil
	}}
}
