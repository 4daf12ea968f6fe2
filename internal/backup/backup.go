// Package backup writes the content of a store to a file, and restores a store from it.
//
// # The file format
//
// A backup consists of lines of JSON. The first line is the [Header]. Then there is one line
// per key of the store, all at the same revision: {"k":key,"v":value in base64}. Values are
// copied from etcd, so objects are encrypted, and the sealing key is not in the file. The last
// line is the [Trailer] with the SHA-256 of everything before it; a truncated or damaged file
// is therefore always detected. Leased keys and image files are not part of a backup.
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
	"hash"
	"io"
	"os"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Format is the format that this program writes, and the newest that it can read.
const Format = 1

// maxLine is the maximum length of a line in bytes. etcd accepts values of up to 9 MiB.
const maxLine = 64 << 20

// Errors to compare with errors.Is.
var (
	// ErrDamaged means that the file is truncated, was modified, or is not a backup.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrNewer means that a newer version wrote the file.
	ErrNewer = errors.New("the backup was written by a newer version of pleiad: restore it with that version")
)

// Header is the first line of a backup.
type Header struct {
	Format int `json:"pleiadBackup"`
	// Installation is the id of the installation. Version is the version of pleiad that wrote
	// the backup.
	Installation string         `json:"installation"`
	Version      string         `json:"version"`
	Revision     store.Revision `json:"revision"`
	Time         time.Time      `json:"time"`
	// Keys are the ids of the sealing keys that a restore needs.
	Keys []string `json:"keys"`
}

// Trailer is the last line of a backup.
type Trailer struct {
	Pairs int `json:"pairs"`
	// Objects is the number of objects per collection.
	Objects map[string]int `json:"objects"`
	SHA256  string         `json:"sha256"`
}

// Summary describes a complete backup.
type Summary struct {
	Header
	Trailer
	Bytes int64 `json:"bytes"`
}

type line struct {
	Key   string   `json:"k,omitempty"`
	Value []byte   `json:"v,omitempty"`
	End   *Trailer `json:"end,omitempty"`
}

// Write writes a backup of the store's current state. It uses Installation, Version and Time of
// head. If it returns an error, the output is incomplete and must not be used.
func Write(ctx context.Context, w io.Writer, s *store.Store, head Header) error {
	contents, err := s.Contents(ctx)
	if err != nil {
		return err
	}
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
	err = s.Export(ctx, contents.Revision, func(p store.Pair) error { return write(line{Key: p.Key, Value: p.Value}) })
	if err == nil {
		err = write(line{End: &Trailer{contents.Pairs, contents.Objects, hex.EncodeToString(sum.Sum(nil))}})
	}
	if err = errors.Join(err, out.Flush()); err != nil {
		return fmt.Errorf("write the backup: %w", err)
	}
	return nil
}

// Read reads a backup and calls pair, unless that is nil, for each key and value in it. The
// backup is complete only if Read returns no error. The error may wrap ErrDamaged or ErrNewer.
func Read(r io.Reader, pair func(store.Pair) error) (Summary, error) {
	in := &lines{r: bufio.NewReaderSize(r, 256<<10), sum: sha256.New()}
	var s Summary
	first, err := in.next()
	if err != nil {
		return s, err
	}
	if err := json.Unmarshal(first, &s.Header); err != nil || s.Format < 1 {
		return s, fmt.Errorf("%w: the first line is not a backup header", ErrDamaged)
	}
	if s.Format > Format {
		return s, fmt.Errorf("%w (format %d, this version supports up to %d)", ErrNewer, s.Format, Format)
	}
	for pairs := 0; ; pairs++ {
		before := hex.EncodeToString(in.sum.Sum(nil))
		text, err := in.next()
		if err != nil {
			return s, err
		}
		var l line
		if err := json.Unmarshal(text, &l); err != nil || (l.End == nil) == (l.Key == "") {
			return s, fmt.Errorf("%w: line %d is invalid", ErrDamaged, pairs+2)
		}
		if l.End != nil {
			s.Trailer, s.Bytes = *l.End, in.bytes
			if s.SHA256 != before || s.Pairs != pairs {
				return s, fmt.Errorf("%w: wrong checksum or number of keys", ErrDamaged)
			}
			return s, in.end()
		}
		if pair == nil {
			continue
		}
		if err := pair(store.Pair{Key: l.Key, Value: l.Value}); err != nil {
			return s, err
		}
	}
}

// lines reads lines, and computes their total size and checksum.
type lines struct {
	r     *bufio.Reader
	sum   hash.Hash
	bytes int64
	buf   []byte
}

// next returns the next line, which is valid until the next call.
func (l *lines) next() ([]byte, error) {
	l.buf = l.buf[:0]
	for {
		part, err := l.r.ReadSlice('\n')
		l.buf = append(l.buf, part...)
		switch {
		case errors.Is(err, io.EOF):
			return nil, fmt.Errorf("%w: it is truncated after %d bytes", ErrDamaged, l.bytes+int64(len(l.buf)))
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return nil, fmt.Errorf("read the backup: %w", err)
		case len(l.buf) > maxLine:
			return nil, fmt.Errorf("%w: a line is longer than %d bytes", ErrDamaged, maxLine)
		case err == nil:
			l.sum.Write(l.buf)
			l.bytes += int64(len(l.buf))
			return l.buf, nil
		}
	}
}

func (l *lines) end() error {
	if _, err := l.r.ReadByte(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: there is data after the last line", ErrDamaged)
	}
	return nil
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
