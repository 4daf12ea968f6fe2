package kit

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/pleiad/pleiad/client/types"
)

// Upload streams a file to the server and shows the progress.
func (s *Session) Upload(path string, send func(io.Reader) (*types.Task, error)) (*types.Task, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	m, done := s.Progress.NewMeter(f, "Uploading "+filepath.Base(path), info.Size())
	defer done()
	return send(m)
}
