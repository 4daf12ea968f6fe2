// Package restic runs the backup program restic, and serves its repositories from a [blob.Store].
//
// restic never gets the keys of the storage. A [Gateway] speaks its REST protocol, and a [Session] gives one job limited access
// to one repository. The files have restic's own layout, so it can also read them without Pleiad.
//
// restic's locks exist only in a session, so none can outlive a crash. In return, the caller must not let a
// session with [Own] access overlap with another one.
package restic

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// The minor versions of restic 0.x that have what Pleiad uses.
const (
	oldestMinor = 14
	sparseMinor = 15
)

// Engine finds the program.
type Engine struct {
	// Paths are tried in their order. One without a slash is searched in PATH.
	Paths []string
	// Imitation runs instead of the program, if it is set.
	Imitation Imitation

	mu      sync.Mutex
	found   Program
	modTime time.Time
}

// Imitation stands in for restic in the simulation, which cannot spend a second on each run. input may be nil.
type Imitation func(ctx context.Context, repository string, args []string, input func(io.Writer) error, output io.Writer) error

// Program is a usable restic.
type Program struct {
	Path string
	// Sum is the SHA-256 of the file, in hexadecimal.
	Sum   string
	minor int
}

// Paths returns where Pleiad's packages have restic, seen from the running program, and then its name.
func Paths() []string {
	server, err := os.Executable()
	if err != nil {
		return []string{"restic"}
	}
	return []string{filepath.Join(filepath.Dir(server), "../lib/pleiad/restic"), "restic"}
}

// Find returns the program. It notices one that is installed or replaced while the server runs.
func (e *Engine) Find(ctx context.Context) (Program, error) {
	if e.Imitation != nil {
		return Program{}, nil
	}

	e.mu.Lock()
	defer e.mu.Unlock()

	for _, name := range e.Paths {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}

		info, err := os.Stat(path)
		if err != nil {
			return Program{}, err
		}
		if path == e.found.Path && info.ModTime().Equal(e.modTime) {
			return e.found, nil
		}

		found, err := examine(ctx, path)
		if err == nil {
			e.found, e.modTime = found, info.ModTime()
		}
		return found, err
	}
	return Program{}, unusable("the server does not have the program restic")
}

func unusable(why string) error {
	return model.Errorf(model.CodeUnsupported, "%s", why).
		WithAction("ask an operator to install Pleiad's package, or restic 0.%d or later, on each server", oldestMinor)
}

func examine(ctx context.Context, path string) (Program, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	out, err := exec.CommandContext(ctx, path, "version").Output()
	if err != nil {
		return Program{}, fmt.Errorf("%s version: %w", path, err)
	}

	var major, minor int
	if _, err := fmt.Sscanf(string(out), "restic %d.%d", &major, &minor); err != nil || major == 0 && minor < oldestMinor {
		return Program{}, unusable("the server's restic is too old")
	}

	file, err := os.Open(path)
	if err != nil {
		return Program{}, err
	}
	defer func() { _ = file.Close() }()

	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return Program{Path: path, Sum: hex.EncodeToString(sum.Sum(nil)), minor: 100*major + minor}, err
}
