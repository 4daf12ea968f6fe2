//go:build linux

package imagefile

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
)

// Verify applies the checks of an upload to a stored image, unless it has passed them before:
// earlier releases stored compressed disks as LXD images, and accepted incomplete files. If the
// file is at fault, the error has the code UnsupportedImageFileType.
func (s *Store) Verify(ctx context.Context, id string) error {
	f, err := s.Describe(id)
	if err != nil || f.Checked {
		return err
	}
	if err := checkPayloads(ctx, filepath.Join(s.dir, id), f.Manifest); err != nil {
		return err
	}
	f.Checked = true
	b, err := json.Marshal(f)
	if err != nil {
		return fmt.Errorf("describe image: %w", err)
	}
	return atomicfile.Write(filepath.Join(s.dir, id, descriptor), b, 0o600)
}
