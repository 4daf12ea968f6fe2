// Package machines lets an operator's own machines join, and authenticates them afterwards. Approving one
// is registering it as a host, which package hosts does.
package machines

import (
	"cmp"
	"context"
	"errors"
	"net"
	"reflect"
	"sync"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Service carries out operations on machines, and serves their requests.
type Service struct {
	tasks.Base
	tasks.Writer
	Connectors hypervisor.Connectors
	// Trust returns the CAs of the installation.
	Trust func() (pki.Trust, error)
	// URLs returns those of all servers for a caller with this id.
	URLs func(id string) []string
	// Upgraded reports whether all servers have this release.
	Upgraded func(context.Context) (bool, error)
	// CreateHost approves a machine.
	CreateHost func(context.Context, model.HostCreateSpec) (*model.Task, error)
	Packages   []Package
}

// Identify returns the machine that has a key, and at least one of its network cards.
func (s *Service) Identify(key string, seen model.MachineInventory) (*model.Machine, error) {
	m, err := store.Machines.Find(s.Store, "fingerprint", store.Key(link.Fingerprint(key)))
	switch {
	case errors.Is(err, store.ErrNotFound):
		return nil, model.Errorf(model.CodeInvalidAuthToken, "the server does not know this machine, which may have been deleted").
			WithAction("join again with a token from 'pleiad machine token'")
	case err == nil && !m.Inventory.SharesCard(seen):
		return nil, errCopy(m)
	}
	return m, err
}

// Hello records what a machine has now.
func (s *Service) Hello(ctx context.Context, key string, hello link.Hello) (link.Welcome, error) {
	m, err := s.Identify(key, hello.Inventory)
	if err = cmp.Or(err, hello.Inventory.Validate()); err != nil {
		return link.Welcome{}, err
	}
	hello.Inventory.MachineID = m.Inventory.MachineID // or a tenant could keep another machine from joining
	if !reflect.DeepEqual(m.Inventory, hello.Inventory) {
		err = s.Update(ctx, func(tx *store.Tx) error {
			m, err := store.Lookup(tx, store.Machines, m.ID, model.CodeMachineNotFound)
			if err != nil {
				return err
			}
			m.Inventory = hello.Inventory
			return store.Machines.Put(tx, m)
		})
	}
	if err == nil && m.Approval != nil { // only now, because registering a host needs its connection
		err = s.approve(ctx, m)
	}
	if err != nil {
		return link.Welcome{}, err
	}
	return s.welcome(m)
}

func (s *Service) welcome(m *model.Machine) (link.Welcome, error) {
	trust, err := s.Trust()
	return link.Welcome{Name: m.Name, Servers: s.URLs(m.ID), CAs: trust.Fingerprints()}, err
}

func (s *Service) answerer() (hypervisor.Answerer, error) {
	answerer, ok := s.Connectors[model.MachineDriver].(hypervisor.Answerer)
	if !ok {
		return nil, model.Errorf(model.CodeHostDriver, "this server has no driver %q", model.MachineDriver)
	}
	return answerer, nil
}

// Answer hands a machine's connection to its driver, until the connection fails, the machine is deleted or ctx ends.
func (s *Service) Answer(ctx context.Context, m *model.Machine, conn net.Conn) error {
	answerer, err := s.answerer()
	if err != nil {
		return errors.Join(err, conn.Close())
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	changes := store.Machines.Watch(ctx, s.Store, store.WatchOptions{ID: m.ID})
	if _, err := store.Machines.Get(s.Store, m.ID); err != nil { // deleted before the watch began
		return errors.Join(err, conn.Close())
	}
	watcher.Go(func() {
		for change := range changes {
			if change.New == nil {
				hangUp()
			}
		}
	})
	return answerer.Answer(ctx, m, conn)
}

// DeleteMachine refuses a machine that waits for approval, and revokes its key.
func (s *Service) DeleteMachine(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_MACHINE", model.Entity{ID: id, Kind: "machine"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		m, err := store.Lookup(tx, store.Machines, id, model.CodeMachineNotFound)
		if err != nil {
			return err
		}
		hosts, _, err := store.Hosts.List(tx, store.Query{Index: "identity", Value: id})
		if err != nil {
			return err
		}
		if len(hosts) > 0 {
			return model.Errorf(model.CodeStateError, "machine %s has been approved", m.Name).With("id", id).
				WithAction("delete its host with 'pleiad host delete %s', which also deletes the machine", hosts[0].Title())
		}
		return errors.Join(store.Machines.Delete(tx, id), store.Tasks.Put(tx, task))
	})
}

// ReleaseHost lets all tenants use a host on which one has been root.
func (s *Service) ReleaseHost(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("RELEASE_HOST", model.Entity{ID: id, Kind: "host"})
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		h, err := store.Lookup(tx, store.Hosts, id, model.CodeHostNotFound)
		if err != nil {
			return err
		}
		if !h.Facts.TenantIsRoot {
			return model.Errorf(model.CodeUnsupported, "host %s is not an approved machine, so no tenant has been root on it", h.Title()).
				WithAction("to end its dedication to a tenant, run 'pleiad host update %s --tenant \"\"'", h.Title())
		}
		u, err := ledger.HostUsages.Get(tx, id)
		if err != nil {
			return err
		}
		if h.UsedBy != "" && (u.Nodes > 0 || u.Used.Disk > 0) {
			return model.Errorf(model.CodeHostHasVMs, "host %s still has its tenant's node or disks, or is being cleaned", h.Title()).With("id", id).
				WithAction("move them away with 'pleiad host enter-maintenance %s'", h.Title())
		}
		h.UsedBy = ""
		return errors.Join(store.Hosts.Put(tx, h), store.Tasks.Put(tx, task))
	})
}
