package main

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
)

// manualFiles returns the manual, for operators whose server does not start.
func (r *release) manualFiles(ctx context.Context) ([]file, error) {
	dir := filepath.Join(r.work, "manual")
	if _, err := output(ctx, nil, r.programs[ownPlatform], "export-manual", dir); err != nil {
		return nil, err
	}
	var all []file
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			all = append(all, file{source: filepath.Join(dir, name), name: docDir + name})
		}
		return err
	})
	return all, err
}
