// Package backup writes the content of a store to a file, and restores a store from it.
// Package backupfile defines the file's format.
//
// The functions of this package start no goroutines and share no state.
package backup

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup/backupfile"
)

// Format is the format that this program writes, and the newest that it can read.
const Format = backupfile.Format

// Errors to compare with errors.Is.
var (
	ErrDamaged = backupfile.ErrDamaged
	ErrNewer   = backupfile.ErrNewer
)

// The parts of a backup.
type (
	Header  = backupfile.Header[store.Revision]
	Trailer = backupfile.Trailer
	Summary = backupfile.Summary[store.Revision]
)

// Write writes a backup of the store's current state. It uses Installation, Version and Time of
// head. If it returns an error, the output is incomplete and must not be used.
func Write(ctx context.Context, w io.Writer, s *store.Store, head Header) error {
	contents, err := s.Snapshot(ctx)
	if err != nil {
		return err
	}
	return WriteSnapshot(w, contents, head)
}

// WriteSnapshot is like Write, for a snapshot.
func WriteSnapshot(w io.Writer, contents store.Snapshot, head Header) error {
	head.Format, head.Revision, head.Keys = Format, contents.Revision, []string{}
	for id := range contents.Sealed {
		head.Keys = append(head.Keys, id.String())
	}
	slices.Sort(head.Keys)
	out := bufio.NewWriterSize(w, 256<<10)
	sum := sha256.New()
	write := func(v any) error {
		text, err := json.Marshal(v)
		if err != nil {
			return err
		}
		text = append(text, '\n')
		sum.Write(text)
		_, err = out.Write(text)
		return err
	}
	if err := write(head); err != nil {
		return fmt.Errorf("write the backup: %w", err)
	}
	for _, p := range contents.All {
		if err := write(backupfile.Line{Key: p.Key, Value: p.Value}); err != nil {
			return fmt.Errorf("write the backup: %w", err)
		}
	}
	err := write(backupfile.Line{End: &Trailer{Pairs: contents.Pairs, Objects: contents.Objects, SHA256: hex.EncodeToString(sum.Sum(nil))}})
	if err = errors.Join(err, out.Flush()); err != nil {
		return fmt.Errorf("write the backup: %w", err)
	}
	return nil
}

// Read reads a backup and calls pair, unless that is nil, for each key and value in it. The
// backup is complete only if Read returns no error. The error may wrap ErrDamaged or ErrNewer.
func Read(r io.Reader, pair func(store.Pair) error) (Summary, error) {
	if pair == nil {
		return backupfile.Read[store.Revision](r, nil)
	}
	return backupfile.Read[store.Revision](r, func(key string, value []byte) error {
		return pair(store.Pair{Key: key, Value: value})
	})
}

// Check reads a backup and returns an error if it cannot be restored with these keys: because it
// is damaged, a newer version wrote it, or a sealing key is missing.
func Check(r io.Reader, keys store.Sealer) (Summary, error) {
	known := false
	s, err := Read(r, func(p store.Pair) error {
		known = known || p.Key == "seal"
		return p.Check(keys)
	})
	if err == nil && !known {
		err = fmt.Errorf("%w: the check value of the sealing key is missing", ErrDamaged)
	}
	return s, err
}

// Restore creates a store from a backup. The destination must be empty. Restore checks the
// whole backup before it writes anything, and either restores everything or nothing (see
// store.Restore). It records the restore and its time in store.Restores.
func Restore(ctx context.Context, o store.Options, file io.ReadSeeker, now time.Time) (Summary, error) {
	checked, err := Check(file, o.Sealer)
	if err != nil {
		return checked, err
	}
	return checked, store.Restore(ctx, o, func(write func(store.Pair) error) error {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return fmt.Errorf("read the backup: %w", err)
		}
		again, err := Read(file, write)
		if err != nil {
			return err
		}
		if again.SHA256 != checked.SHA256 {
			return fmt.Errorf("%w: the file changed during the restore", ErrDamaged)
		}
		record, err := store.Restores.Sealed(o.Sealer, &model.Restore{
			ID: uuid.Must(uuid.NewV7()).String(), Time: now.UnixMilli(), BackupTime: checked.Time.UnixMilli(),
			BackupRevision: int64(checked.Revision), BackupVersion: checked.Version,
		})
		if err != nil {
			return err
		}
		return write(record)
	})
}

// RestoreFile restores the backup at path, like Restore.
func RestoreFile(ctx context.Context, o store.Options, path string, now time.Time) (Summary, error) {
	file, err := os.Open(path)
	if err != nil {
		return Summary{}, err
	}
	defer file.Close()
	return Restore(ctx, o, file, now)
}
