// Package host carries out the servers' requests on an operator's own machine. It keeps images, disks and
// at most one node in a directory of its own, and changes no other file of the machine.
package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// System is the operating system of the machine.
type System interface {
	// Survey reports the machine's hardware and software.
	Survey() (link.Status, error)
	// Links returns the names of all network interfaces but the loopback, whether or not they have addresses.
	Links() ([]string, error)
	// StartNode boots the node's root file system, and StopNode shuts it down. Both can be repeated.
	StartNode(ctx context.Context) error
	StopNode(ctx context.Context, grace time.Duration) error
	// NodeBooted returns the zero time unless the node runs.
	NodeBooted() time.Time
	// Touched reports whether a node has run since the machine booted.
	Touched() bool
	// Reboot returns before the machine goes down.
	Reboot(ctx context.Context) error
}

// Host is a machine that serves as a host. It is safe for concurrent use.
type Host struct {
	// Dir has the directories images, disks and node.
	Dir    string
	System System

	// mu is held while the node or the record of a disk changes. Records are replaced atomically, so readers need no lock.
	mu sync.Mutex
}

// Handlers returns the requests that the host answers.
func (h *Host) Handlers() link.Handlers {
	return link.Handlers{
		link.OpStatus:          query(func(link.Request) (link.Status, error) { return h.Status() }),
		link.OpHasImage:        query(h.hasImage),
		link.OpPutImage:        action(h.putImage),
		link.OpDeleteImage:     action(h.deleteImage),
		link.OpAssignAddresses: query(h.assignAddresses),
		link.OpCreateVM:        h.exclusive(h.install),
		link.OpVMs:             query(h.vms),
		link.OpStartVM:         h.exclusive(h.start),
		link.OpStopVM:          h.exclusive(h.stop),
		link.OpDeleteVM:        h.exclusive(h.remove),
		link.OpCreateDisk:      action(disks{h}.create),
		link.OpGrowDisk:        h.exclusive(disks{h}.grow),
		link.OpDisks:           query(func(link.Request) ([]hypervisor.Disk, error) { return disks{h}.list() }),
		link.OpAttachDisk:      h.exclusive(disks{h}.attach),
		link.OpDetachDisk:      h.exclusive(disks{h}.detach),
		link.OpExportDisk:      action(disks{h}.export),
		link.OpImportDisk:      action(disks{h}.receive),
		link.OpDeleteDisk:      h.exclusive(disks{h}.delete),
	}
}

func query[T any](answer func(link.Request) (T, error)) link.Handler {
	return func(_ context.Context, r link.Request) (any, error) { return answer(r) }
}

func action(do func(context.Context, link.Request) error) link.Handler {
	return func(ctx context.Context, r link.Request) (any, error) { return nil, do(ctx, r) }
}

func (h *Host) exclusive(do func(context.Context, link.Request) error) link.Handler {
	return action(func(ctx context.Context, r link.Request) error {
		h.mu.Lock()
		defer h.mu.Unlock()
		if err := ctx.Err(); err != nil { // the server has given up, and may have sent a later request
			return err
		}
		return do(ctx, r)
	})
}

// Resume deletes what interrupted requests have left, and starts the node if it ran before the machine
// rebooted. It needs no server.
func (h *Host) Resume(ctx context.Context) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := os.RemoveAll(h.scratchDir()); err != nil {
		return err
	}
	n, err := h.node()
	if err != nil || n == nil || !n.Started {
		return err
	}
	if h.System.Touched() { // an earlier release may have started the node
		return h.tellInterfaces(n)
	}
	return h.boot(ctx, n)
}

// Contents returns the name of the node, if there is one, and the number of disks.
func (h *Host) Contents() (nodeName string, diskCount int, _ error) {
	all, err := disks{h}.list()
	n, nodeErr := h.node()
	if n != nil {
		nodeName = n.Name
	}
	return nodeName, len(all), errors.Join(err, nodeErr)
}

// Erase stops the node and deletes the directory, with all disks.
func (h *Host) Erase(ctx context.Context) error {
	if err := h.System.StopNode(ctx, 0); err != nil {
		return err
	}
	if err := unmount(h.Root()); err != nil {
		return err
	}
	return os.RemoveAll(h.Dir)
}

// path returns the place of an image or a disk.
func (h *Host) path(folder, id string) (string, error) {
	if uuid.Validate(id) != nil {
		return "", refuse("%q is not an id", model.Clip(id))
	}
	return filepath.Join(h.Dir, folder, id), nil
}

func (h *Host) scratchDir() string { return filepath.Join(h.Dir, "scratch") }

// build lets fill create something, and moves it to target only when it is complete and durable.
func (h *Host) build(target string, fill func(path string) error) (err error) {
	if err := errors.Join(os.MkdirAll(h.scratchDir(), 0o700), os.MkdirAll(filepath.Dir(target), 0o700)); err != nil {
		return err
	}
	path := filepath.Join(h.scratchDir(), uuid.NewString())
	defer func() { err = errors.Join(err, os.RemoveAll(path)) }()
	if err := fill(path); err != nil {
		return err
	}
	if err := syncFileSystem(path); err != nil {
		return err
	}
	if err := os.Rename(path, target); err != nil {
		return err
	}
	return atomicfile.Sync(filepath.Dir(target))
}

func refuse(format string, args ...any) *model.Error {
	return model.Errorf(model.CodeHypervisorError, format, args...)
}

// load returns nil if the record does not exist.
func load[T any](path string) (*T, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	record := new(T)
	if err := json.Unmarshal(data, record); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return record, nil
}

func save[T any](path string, record *T) error {
	data, err := json.Marshal(record)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(path, data, 0o600)
}

// run runs a program. in and out may be nil.
func run(ctx context.Context, in io.Reader, out io.Writer, name string, args ...string) error {
	var complaints strings.Builder
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, &complaints
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, strings.TrimSpace(complaints.String()))
	}
	return nil
}
