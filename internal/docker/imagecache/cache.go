// Package imagecache keeps the images that projects have pulled on the server's disk, so that a new
// machine needs neither the registry nor its password.
//
// An image is the archive that an Engine has saved, and the cache never looks into it. Each project has
// a directory with its archives and an index. Replicas do not share theirs: a client that misses an
// image pulls it again.
package imagecache

import (
	"cmp"
	_ "crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/moby/moby/api/types/image"
	"github.com/opencontainers/go-digest"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// DefaultLimit is the total size of each project's images in bytes.
const DefaultLimit = 10 << 30

const (
	indexFile     = "index.json"
	archiveSuffix = ".tar"
)

// Cache is safe for concurrent use.
type Cache struct {
	Dir string
	// Limit is the total size of each project's archives in bytes.
	Limit int64

	mu sync.Mutex // guards the files
}

// Index returns the images of a project.
func (c *Cache) Index(projectID string) (Index, error) {
	var all Index
	text, err := os.ReadFile(filepath.Join(c.Dir, projectID, indexFile))
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	} else if err != nil {
		return nil, err
	}
	err = json.Unmarshal(text, &all)
	return all, err
}

// Change stores the index that change returns, and deletes the archives that it no longer has.
func (c *Cache) Change(projectID string, change func(Index) (Index, error)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	all, err := c.Index(projectID)
	if err != nil {
		return err
	}
	before := slices.Clone(all)
	if all, err = change(all); err != nil || len(all)+len(before) == 0 {
		return err
	}
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(c.Dir, projectID, indexFile), text, 0o600); err != nil {
		return err
	}
	for _, img := range before {
		if all.WithID(img.ID) == nil {
			err = errors.Join(err, os.Remove(c.archive(projectID, img.ID)))
		}
	}
	return err
}

func (c *Cache) archive(projectID, id string) string {
	return filepath.Join(c.Dir, projectID, digest.Digest(id).Encoded()+archiveSuffix)
}

// Open returns the archive of an image in the index.
func (c *Cache) Open(projectID, id string) (*os.File, error) {
	return os.Open(c.archive(projectID, id))
}

// Add records an image with its names. It calls save only if the project does not have the archive yet.
func (c *Cache) Add(projectID string, described image.InspectResponse, save func(io.Writer) error) error {
	if err := digest.Digest(described.ID).Validate(); err != nil { // it becomes the name of a file
		return fmt.Errorf("id of an image: %w", err)
	}
	all, err := c.Index(projectID)
	if err != nil {
		return err
	}
	if all.WithID(described.ID) != nil {
		err = c.Change(projectID, func(all Index) (Index, error) { return all, all.name(described) })
		if !errors.Is(err, errRemoved) {
			return err
		}
	}
	err = c.store(projectID, described, c.Limit-all.size(), save)
	if errors.Is(err, model.ErrorOf(model.CodeStorageFull)) { // its words are for backups
		return model.Errorf(model.CodeStorageFull, "the server's disk has no room for the image").WithAction("remove images with 'docker rmi', or ask an operator to make room")
	}
	return err
}

func (c *Cache) store(projectID string, described image.InspectResponse, room int64, save func(io.Writer) error) error {
	name := c.archive(projectID, described.ID)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	f, err := atomicfile.Create(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Cleanup() }() // Sweep finds what it leaves
	w := &limitedWriter{to: f, dir: blob.Dir(c.Dir), room: room, full: c.errFull()}
	if err := save(w); err != nil {
		return err
	}
	if err := f.Sync(); err != nil { // before the lock, which all projects share
		return err
	}
	return c.Change(projectID, func(all Index) (Index, error) {
		if all.WithID(described.ID) != nil { // another pull was faster
			return all, all.name(described)
		}
		if all = append(all, &Image{InspectResponse: described, ArchiveSize: room - w.room}); all.size() > c.Limit {
			return nil, w.full
		}
		return all, cmp.Or(atomicfile.Commit(f, name), all.name(described))
	})
}

func (c *Cache) errFull() error {
	return model.Errorf(model.CodeQuotaError, "quota exceeded: the project's images would take more than %d MiB on the server", c.Limit>>20).
		WithAction("remove images with 'docker rmi', or ask an operator to raise the server's container-image-limit")
}

// limitedWriter fails with full instead of exceeding its room. It also leaves space on the disk for the server's store.
type limitedWriter struct {
	to   io.Writer
	dir  blob.Dir
	room int64
	full error
}

func (w *limitedWriter) Write(p []byte) (int, error) {
	if w.room -= int64(len(p)); w.room < 0 {
		return 0, w.full
	}
	if err := w.dir.CheckRoom(); err != nil {
		return 0, err
	}
	return w.to.Write(p)
}

// Sweep deletes the images of projects that no longer exist, and the files that interrupted calls have left before a time.
func (c *Cache) Sweep(exists func(projectID string) bool, before time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	projects, err := os.ReadDir(c.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, p := range projects {
		if exists(p.Name()) {
			err = errors.Join(err, c.sweepProject(p.Name(), before))
		} else {
			err = errors.Join(err, os.RemoveAll(filepath.Join(c.Dir, p.Name())))
		}
	}
	return err
}

func (c *Cache) sweepProject(projectID string, before time.Time) error {
	all, err := c.Index(projectID)
	if err != nil {
		return err
	}
	files, err := os.ReadDir(filepath.Join(c.Dir, projectID))
	for _, f := range files {
		name := filepath.Join(c.Dir, projectID, f.Name())
		needed := f.Name() == indexFile || slices.ContainsFunc(all, func(img *Image) bool { return c.archive(projectID, img.ID) == name })
		if info, gone := f.Info(); gone == nil && !needed && info.ModTime().Before(before) {
			err = errors.Join(err, os.Remove(name))
		}
	}
	return err
}
