package nodeimage

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// cache stores the results of stages in directories named after stage and key,
// each with an entry file next to the content. A result is built in a temporary
// directory and renamed into place, so it is always complete.
type cache struct {
	dir  string
	lock *os.File
}

// entry describes a result in the cache.
type entry struct {
	// ID identifies the content. It is part of the keys of later stages.
	ID string `json:"id"`
	// Size is in bytes; Seconds is the duration of the build.
	Size    int64   `json:"size"`
	Seconds float64 `json:"seconds"`

	dir string
}

const entryFile = "entry.json"

// path returns the path of a file of the result.
func (e entry) path(elem ...string) string {
	return filepath.Join(append([]string{e.dir}, elem...)...)
}

// key returns a hash of a stage's inputs, which must be encodable as JSON.
func key(inputs ...any) (string, error) {
	data, err := json.Marshal(inputs)
	if err != nil {
		return "", fmt.Errorf("cache key: %w", err)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16]), nil
}

// openCache opens the cache in dir and locks it. If another process holds the
// lock, it calls waiting once and waits until ctx is done.
func openCache(ctx context.Context, dir string, waiting func()) (*cache, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Join(dir, "tmp"), 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	for first := true; ; first = false {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			break
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			f.Close()
			return nil, fmt.Errorf("lock %s: %w", f.Name(), err)
		}
		if first {
			waiting()
		}
		select {
		case <-ctx.Done():
			f.Close()
			return nil, context.Cause(ctx)
		case <-time.After(500 * time.Millisecond):
		}
	}
	c := &cache{dir: dir, lock: f}
	// A build that was killed leaves temporary files.
	if err := c.clean(); err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (c *cache) close() error { return c.lock.Close() }

func (c *cache) clean() error {
	left, err := os.ReadDir(filepath.Join(c.dir, "tmp"))
	if err != nil {
		return err
	}
	for _, d := range left {
		err = errors.Join(err, removeTree(filepath.Join(c.dir, "tmp", d.Name())))
	}
	return err
}

// temp creates a temporary directory on the cache's file system. The caller must
// remove it with removeTree.
func (c *cache) temp(pattern string) (string, error) {
	return os.MkdirTemp(filepath.Join(c.dir, "tmp"), pattern)
}

// find returns the cached result of a stage for a key, and marks it as used.
func (c *cache) find(stage, key string) (entry, bool) {
	e := entry{dir: filepath.Join(c.dir, stage, key)}
	data, err := os.ReadFile(e.path(entryFile))
	if err != nil || json.Unmarshal(data, &e) != nil || e.ID == "" {
		return entry{}, false
	}
	_ = markUsed(e.dir) // without the mark, the result is only dropped earlier
	return e, true
}

// markUsed sets the time by which makeRoom orders results.
func markUsed(dir string) error { return os.Chtimes(dir, time.Time{}, time.Now()) }

// make stores the result of a stage for a key. build fills the given directory and
// returns an ID of the content.
func (c *cache) make(stage, key string, build func(dir string) (string, error)) (_ entry, err error) {
	start := time.Now()
	tmp, err := c.temp(stage + "-")
	if err != nil {
		return entry{}, err
	}
	defer func() { err = errors.Join(err, removeTree(tmp)) }()
	if err := os.Chmod(tmp, 0o755); err != nil {
		return entry{}, err
	}
	e := entry{dir: filepath.Join(c.dir, stage, key)}
	if e.ID, err = build(tmp); err != nil {
		return entry{}, err
	}
	if e.Size, err = treeSize(tmp); err != nil {
		return entry{}, err
	}
	e.Seconds = time.Since(start).Seconds()
	data, err := json.Marshal(e)
	if err != nil {
		return entry{}, err
	}
	if err := os.WriteFile(filepath.Join(tmp, entryFile), data, 0o644); err != nil {
		return entry{}, err
	}
	if err := makeRoom(e.dir); err != nil {
		return entry{}, err
	}
	if err := markUsed(tmp); err != nil {
		return entry{}, err
	}
	return e, os.Rename(tmp, e.dir)
}

// makeRoom removes a result, and all others of its stage except the one that was used last. So two
// clones or branches do not evict each other. It keeps no more, because a root file system has over
// a gigabyte.
func makeRoom(result string) error {
	if err := removeTree(result); err != nil {
		return err
	}
	stage := filepath.Dir(result)
	if err := os.MkdirAll(stage, 0o755); err != nil {
		return err
	}
	others, err := os.ReadDir(stage)
	if err != nil || len(others) == 0 {
		return err
	}
	slices.SortFunc(others, func(a, b fs.DirEntry) int { return lastUse(b).Compare(lastUse(a)) })
	for _, old := range others[1:] {
		err = errors.Join(err, removeTree(filepath.Join(stage, old.Name())))
	}
	return err
}

func lastUse(result fs.DirEntry) time.Time {
	info, err := result.Info()
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// drop removes all results of a stage.
func (c *cache) drop(stage string) error { return removeTree(filepath.Join(c.dir, stage)) }

// treeSize returns the disk space that the files under dir use, in bytes.
func treeSize(dir string) (int64, error) {
	var total int64
	counted := map[uint64]bool{} // by inode, because of hard links
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if st, ok := info.Sys().(*syscall.Stat_t); ok && !counted[st.Ino] {
			counted[st.Ino] = true
			total += st.Blocks * 512
		}
		return nil
	})
	return total, err
}
