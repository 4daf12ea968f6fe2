// Package machined is the program on an operator's own machine. It joins an installation, keeps a
// connection to each of its servers, and lets package host answer their requests. It listens on no port.
package machined

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/machined/host"
)

// Dir has all that Pleiad stores on a machine.
const Dir = "/var/lib/pleiad-machine"

// Machine is a machine with its directory.
type Machine struct {
	host *host.Host
}

// This returns the machine that the program runs on.
func This() *Machine { return New(Dir, systemd{}) }

// New returns a machine that keeps its files in dir.
func New(dir string, system host.System) *Machine {
	return &Machine{host: &host.Host{Dir: dir, System: system}}
}

// identity is what a machine needs to call the servers.
type identity struct {
	Key string `json:"key"`
	// JoinedAt is tried if none of the servers answers.
	JoinedAt string `json:"joinedAt,omitempty"`
	link.Welcome
}

func (m *Machine) identityFile() string { return filepath.Join(m.host.Dir, "identity.json") }

// identity returns the zero value if the machine has never tried to join.
func (m *Machine) identity() (id identity, _ error) {
	data, err := os.ReadFile(m.identityFile())
	if errors.Is(err, fs.ErrNotExist) {
		return id, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &id)
	}
	if err != nil {
		return id, fmt.Errorf("read %s: %w", m.identityFile(), err)
	}
	return id, nil
}

func (m *Machine) remember(id identity) error {
	data, err := json.Marshal(id)
	if err != nil {
		return err
	}
	return atomicfile.Write(m.identityFile(), data, 0o600)
}

// Joined is the result of Join.
type Joined struct {
	Name, Fingerprint string
}

// Join presents the machine to the server at url. A machine that has joined keeps its name and its key.
func (m *Machine) Join(ctx context.Context, url, token, name string) (Joined, error) {
	ca, err := link.CAOf(token)
	if err != nil {
		return Joined{}, err
	}
	if err := os.MkdirAll(m.host.Dir, 0o700); err != nil {
		return Joined{}, err
	}
	id, err := m.identity()
	status, statusErr := m.host.Status()
	if err := cmp.Or(err, statusErr); err != nil {
		return Joined{}, err
	}
	// The key is stored first, so that the command can be repeated if the answer is lost.
	id.Key = cmp.Or(id.Key, rand.Text())
	if err := m.remember(id); err != nil {
		return Joined{}, err
	}
	request := link.Join{Hello: link.Hello{Inventory: status.Inventory}, Token: token, Name: name}
	if id.Welcome, err = (server{url: url, key: id.Key, cas: []string{ca}}).post(ctx, link.PathJoin, request); err != nil {
		return Joined{}, err
	}
	id.JoinedAt = url
	return Joined{Name: id.Name, Fingerprint: link.Fingerprint(id.Key)}, m.remember(id)
}

// Activate starts the service that calls Run, or makes it read the identity again.
func Activate(ctx context.Context) error {
	return errors.Join(run(ctx, "systemctl", "enable", ownUnit), run(ctx, "systemctl", "restart", ownUnit))
}

// CheckUnused refuses a machine that has a node or disks.
func (m *Machine) CheckUnused() error {
	node, disks, err := m.host.Contents()
	if err != nil || node == "" && disks == 0 {
		return err
	}
	contents := model.Count(disks, "disk")
	if node != "" {
		contents = "the node " + node + " and " + contents
	}
	return model.Errorf(model.CodeStateError, "this machine has %s", contents).
		WithAction("let an operator move them with 'pleiad host enter-maintenance HOST', or destroy them with --force")
}

// Leave stops the service, and deletes the key, the node and all disks. It reports whether the machine needs a reboot.
func (m *Machine) Leave(ctx context.Context) (reboot bool, _ error) {
	if err := run(ctx, "systemctl", "disable", "--now", ownUnit); err != nil {
		return false, err
	}
	return m.host.System.Touched(), m.host.Erase(ctx)
}
