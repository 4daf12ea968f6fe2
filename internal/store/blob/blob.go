// Package blob keeps large files under keys such as "logs/ID/NAME", in a directory or in an
// S3-compatible bucket. A file appears whole or not at all, and no call holds all of it in memory.
package blob

import (
	"context"
	"io"
	"time"
)

// Store is a place for files. Callers must validate the parts of keys that users choose.
type Store interface {
	// Put stores r up to its end. After an error of r, it stores nothing and returns that error.
	Put(ctx context.Context, key string, r io.Reader) error
	// PutSized is like Put for a file of a known size, up to 5 GiB. It holds nothing in memory, so it cannot repeat a failed request.
	PutSized(ctx context.Context, key string, size int64, r io.Reader) error
	// Open returns a file, which the caller closes. The error is fs.ErrNotExist if there is none.
	Open(ctx context.Context, key string) (io.ReadSeekCloser, error)
	// List returns the files in a folder, sorted by name.
	List(ctx context.Context, folder string) ([]Entry, error)
	// Walk is like List, and includes the files in the folders below, by their relative paths.
	Walk(ctx context.Context, folder string) ([]Entry, error)
	// Delete deletes a file if it exists.
	Delete(ctx context.Context, key string) error
}

// Entry is a file in a folder.
type Entry struct {
	Name   string    `json:"name"`
	Stored time.Time `json:"stored"`
	Size   int64     `json:"-"`
}

// DeleteWhere deletes the files in a folder that match.
func DeleteWhere(ctx context.Context, s Store, folder string, match func(Entry) bool) error {
	return deleteListed(ctx, s, s.List, folder, match)
}

// DeleteBelow is like DeleteWhere, and includes the folders below.
func DeleteBelow(ctx context.Context, s Store, folder string, match func(Entry) bool) error {
	return deleteListed(ctx, s, s.Walk, folder, match)
}

type lister func(ctx context.Context, folder string) ([]Entry, error)

func deleteListed(ctx context.Context, s Store, list lister, folder string, match func(Entry) bool) error {
	all, err := list(ctx, folder)
	if err != nil {
		return err
	}
	for _, e := range all {
		if !match(e) {
			continue
		}
		if err := s.Delete(ctx, folder+"/"+e.Name); err != nil {
			return err
		}
	}
	return nil
}
