// Package backupfile reads backups of the store. It does not depend on the store, so the
// command line can verify a backup without linking etcd.
//
// # The file format
//
// A backup consists of lines of JSON. The first line is the [Header]. Then there is one line
// per key of the store, all at the same revision: {"k":key,"v":value in base64}. Values are
// copied from etcd, so objects are encrypted, and the sealing key is not in the file. The last
// line is the [Trailer] with the SHA-256 of everything before it; a truncated or damaged file
// is therefore always detected. Leased keys and image files are not part of a backup.
package backupfile

import (
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"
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

// Header is the first line of a backup. R is the caller's type for revisions of the store.
type Header[R ~int64] struct {
	Format int `json:"pleiadBackup"`
	// Installation is the id of the installation. Version is the version of pleiad that wrote
	// the backup.
	Installation string    `json:"installation"`
	Version      string    `json:"version"`
	Revision     R         `json:"revision"`
	Time         time.Time `json:"time"`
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
type Summary[R ~int64] struct {
	Header[R]
	Trailer
	Bytes int64 `json:"bytes"`
}

// Line is any line after the first: a key with its value, or the trailer.
type Line struct {
	Key   string   `json:"k,omitempty"`
	Value []byte   `json:"v,omitempty"`
	End   *Trailer `json:"end,omitempty"`
}

// Read reads a backup and calls pair, unless that is nil, for each key and value in it. The
// backup is complete only if Read returns no error. The error may wrap ErrDamaged or ErrNewer.
func Read[R ~int64](r io.Reader, pair func(key string, value []byte) error) (Summary[R], error) {
	in := &lines{r: bufio.NewReaderSize(r, 256<<10), sum: sha256.New()}
	var s Summary[R]
	if err := in.decompress(); err != nil {
		return s, err
	}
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
		var l Line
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
		if err := pair(l.Key, l.Value); err != nil {
			return s, err
		}
	}
}

// HasHeader reports whether a file starts like a backup of any release.
func HasHeader(r io.Reader) bool {
	const enough = 1 << 20
	in := &lines{r: bufio.NewReader(io.LimitReader(r, enough)), sum: sha256.New()}
	if in.decompress() != nil {
		return false
	}

	var h Header[int64]
	first, err := in.next()
	return err == nil && json.Unmarshal(first, &h) == nil && h.Format > 0
}

// lines reads lines, and computes their total size and checksum.
type lines struct {
	r     *bufio.Reader
	sum   hash.Hash
	bytes int64
	buf   []byte
}

// unpackers has the commands for the other formats in which people keep backups, by their first bytes.
var unpackers = map[string]string{"\xfd7z": "unxz", "\x28\xb5\x2f": "unzstd", "BZh": "bunzip2", "PK\x03": "unzip"}

// decompress reads through gzip if the file is in that format.
func (l *lines) decompress() error {
	const gzipMagic = "\x1f\x8b\x08"
	start, err := l.r.Peek(len(gzipMagic))
	switch command := unpackers[string(start)]; {
	case err != nil && !errors.Is(err, io.EOF):
		return fmt.Errorf("read the backup: %w", err)
	case command != "":
		return fmt.Errorf("the file is compressed; unpack it with %s first", command)
	case string(start) != gzipMagic:
		return nil
	}
	plain, err := gzip.NewReader(l.r)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	l.r = bufio.NewReaderSize(plain, l.r.Size())
	return nil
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
