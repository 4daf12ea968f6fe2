package store

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// FileSealer is a Sealer that reads its keys from a file. Each line is a key of 32 bytes in
// base64. The first key encrypts, all of them decrypt. AddKey and RetireKey change the file.
// A FileSealer is safe for concurrent use.
type FileSealer struct {
	path string

	mu sync.RWMutex
	// keys are the keys in the file. removed are keys that were deleted from the file since
	// this process started: values encrypted with them may still arrive.
	keys, removed []fileKey
	stamp         stamp
}

type fileKey struct {
	id   KeyID
	aead cipher.AEAD
}

// stamp identifies a version of the file.
type stamp struct {
	inode uint64
	time  syscall.Timespec
	size  int64
}

func stampOf(info fs.FileInfo) stamp {
	st := info.Sys().(*syscall.Stat_t)
	return stamp{st.Ino, st.Mtim, st.Size}
}

// NewFileSealer reads the keys from the file at path. Only its owner may have access to it
// (mode 0600). If the file does not exist, Open creates it, unless the store contains data.
func NewFileSealer(path string) (*FileSealer, error) {
	f := &FileSealer{path: path}
	if err := f.Refresh(); err != nil {
		return nil, err
	}
	return f, nil
}

// Refresh reads the file again if it has changed. After an error, the previous keys remain in use.
func (f *FileSealer) Refresh() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, err := os.Stat(f.path)
	if errors.Is(err, fs.ErrNotExist) && len(f.keys) == 0 {
		return nil
	}
	if err != nil {
		return fmt.Errorf("store: key file: %w", err)
	}
	if stampOf(info) == f.stamp {
		return nil
	}
	_, keys, err := readKeyFile(f.path)
	if err != nil {
		return err
	}
	for _, old := range f.keys {
		if !slices.ContainsFunc(keys, old.is) {
			f.removed = append(f.removed, old)
		}
	}
	f.keys, f.stamp = keys, stampOf(info)
	return nil
}

func (k fileKey) is(other fileKey) bool { return k.id == other.id }

// readKeyFile returns the content of a key file as plain text, and the keys in it.
func readKeyFile(path string) (text []byte, keys []fileKey, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil, fmt.Errorf("store: key file: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 {
		return nil, nil, fmt.Errorf("store: key file %s has mode %04o, which gives other users access: change it to 0600",
			path, info.Mode().Perm())
	}
	text, err = userfile.Read(path, userfile.Small)
	if err != nil {
		return nil, nil, fmt.Errorf("store: key file: %w", err)
	}
	decoded, err := input.Secret(text)
	if err != nil {
		return nil, nil, fmt.Errorf("store: key file %s: %w", path, err)
	}
	text = []byte(decoded + "\n")
	for i, line := range bytes.Fields(text) {
		key, err := parseKey(line)
		if err != nil {
			return nil, nil, fmt.Errorf("store: key file %s: key %d %w", path, i+1, err)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, nil, fmt.Errorf("store: key file %s contains no key", path)
	}
	return text, keys, nil
}

func parseKey(line []byte) (fileKey, error) {
	key := make([]byte, base64.StdEncoding.DecodedLen(len(line)))
	n, err := base64.StdEncoding.Decode(key, line)
	if err != nil || n != 32 {
		return fileKey{}, errors.New("is not 32 bytes in base64")
	}
	block, err := aes.NewCipher(key[:n])
	if err != nil {
		return fileKey{}, err
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return fileKey{}, err
	}
	sum := sha256.Sum256(key[:n])
	return fileKey{KeyID(sum[:4]), aead}, nil
}

// newKeyLine generates a key, in the format of the key file.
func newKeyLine() []byte {
	key := make([]byte, 32)
	rand.Read(key)
	return base64.StdEncoding.AppendEncode(nil, key)
}

// Sealing returns the first key of the file.
func (f *FileSealer) Sealing() (KeyID, cipher.AEAD, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if len(f.keys) == 0 {
		return KeyID{}, nil, fmt.Errorf("%w: key file %s does not exist", ErrKeyMissing, f.path)
	}
	return f.keys[0].id, f.keys[0].aead, nil
}

// Opening returns the key with the given id. If it does not know the key, it reads the file
// again first.
func (f *FileSealer) Opening(id KeyID) (cipher.AEAD, error) {
	if aead := f.find(id); aead != nil {
		return aead, nil
	}
	if err := f.Refresh(); err != nil {
		return nil, fmt.Errorf("%w: the store is encrypted with key %s: %w", ErrKeyMissing, id, err)
	}
	if aead := f.find(id); aead != nil {
		return aead, nil
	}
	if len(f.Keys()) == 0 {
		return nil, fmt.Errorf("%w: the store is encrypted with key %s, and there is no key file %s: restore it from your copy",
			ErrKeyMissing, id, f.path)
	}
	return nil, fmt.Errorf("%w: the store is encrypted with key %s, which is not in key file %s: the file belongs to another store, or the key was removed too early",
		ErrKeyMissing, id, f.path)
}

func (f *FileSealer) find(id KeyID) cipher.AEAD {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, keys := range [][]fileKey{f.keys, f.removed} {
		for _, k := range keys {
			if k.id == id {
				return k.aead
			}
		}
	}
	return nil
}

// Keys returns the ids of the keys in the file, in the file's order.
func (f *FileSealer) Keys() []KeyID {
	f.mu.RLock()
	defer f.mu.RUnlock()
	ids := make([]KeyID, len(f.keys))
	for i, k := range f.keys {
		ids[i] = k.id
	}
	return ids
}

// Init creates the key file with one new key, if it does not exist.
func (f *FileSealer) Init() error {
	if len(f.Keys()) > 0 {
		return nil
	}
	if err := writeSynced(f.path, append(newKeyLine(), '\n')); err != nil {
		return fmt.Errorf("store: key file: %w", err)
	}
	return f.Refresh()
}

// AddKey inserts a new key in the first line of the key file at path, which must exist, and
// returns the key's id. Copy the file to all servers that use the store; they start to use the
// key when all of them have it.
func AddKey(path string) (KeyID, error) {
	text, _, err := readKeyFile(path)
	if err != nil {
		return KeyID{}, err
	}
	line := newKeyLine()
	key, err := parseKey(line)
	if err != nil {
		return KeyID{}, err
	}
	return key.id, replaceKeyFile(path, append(append(line, '\n'), text...))
}

// RetireKey removes a key from the key file at path. It refuses to remove the first one. The
// caller must make sure that no value is encrypted with the key any more (Store.Rotation).
// Backups made with the key still need it.
func RetireKey(path string, id KeyID) error {
	text, keys, err := readKeyFile(path)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(keys, func(k fileKey) bool { return k.id == id })
	switch at {
	case -1:
		return fmt.Errorf("store: key file %s does not contain key %s", path, id)
	case 0:
		return fmt.Errorf("store: key %s is the first key in key file %s, which encrypts new values: add a new key first", id, path)
	}
	lines := bytes.Fields(text)
	return replaceKeyFile(path, append(bytes.Join(slices.Delete(lines, at, at+1), []byte("\n")), '\n'))
}

// replaceKeyFile replaces a key file atomically. The new file has the owner of the old one.
func replaceKeyFile(path string, content []byte) error {
	info, err := os.Stat(path)
	if err != nil {
		return fmt.Errorf("store: key file: %w", err)
	}
	f, err := atomicfile.Create(path)
	if err != nil {
		return fmt.Errorf("store: key file: %w", err)
	}
	defer func() { _ = f.Cleanup() }()
	_, err = f.Write(content)
	owner := info.Sys().(*syscall.Stat_t)
	if err = errors.Join(err, f.Chown(int(owner.Uid), int(owner.Gid))); err == nil {
		err = atomicfile.Commit(f, path)
	}
	if err != nil {
		return fmt.Errorf("store: key file: %w", err)
	}
	return nil
}

// writeSynced creates a file, which must not exist, and flushes it and its directory entry to
// disk. Losing a new key in a crash would make the data sealed with it unreadable.
func writeSynced(path string, data []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	err = errors.Join(err, file.Sync(), file.Close())
	if err != nil {
		return err
	}
	return atomicfile.Sync(filepath.Dir(path))
}
