package hosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// CreateHost registers a host. Its task connects to the host; if that fails, the task fails
// and the host's records are removed.
func (s *Service) CreateHost(ctx context.Context, spec model.HostCreateSpec) (*model.Task, error) {
	h, err := s.newHost(&spec)
	if err != nil {
		return nil, err
	}
	secret := &model.Secret{ID: h.ID, Values: map[string][]byte{"password": []byte(spec.Password)}}
	task := s.NewTask("CREATE_HOST", model.Entity{ID: h.ID, Kind: "host"}, stepProvision)
	task.Steps[0].Warnings = ignoredMetadata(s.Connectors[h.Driver].Describe().Settings, h.Metadata)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := cmp.Or(checkUnique(tx, h), checkTenant(tx, h.TenantID)); err != nil {
			return err
		}
		if h.AvailabilityZone != "" {
			if _, err := store.Lookup(tx, store.Zones, h.AvailabilityZone, model.CodeAvailabilityZoneNotFound); err != nil {
				return err
			}
		}
		return errors.Join(store.Hosts.Put(tx, h), store.Secrets.Put(tx, secret), store.Tasks.Put(tx, task))
	})
}

// secretToStore returns the secret to store after a host accepted a password. It omits a
// one-time token, which is useless once the host trusts our certificate.
func secretToStore(connectors hypervisor.Connectors, h *model.Host, password string) *model.Secret {
	secret := &model.Secret{ID: h.ID}
	if c := connectors[h.Driver]; c == nil || !c.Describe().OneTimePassword {
		secret.Values = map[string][]byte{"password": []byte(password)}
	}
	return secret
}

// explain converts the error of a call to a host into an error for users.
func explain(b tasks.Base, h *model.Host, err error) *model.Error {
	if errors.Is(err, context.DeadlineExceeded) {
		return model.Errorf(model.CodeHostUnreachable, "%s did not answer in time", h.Address).
			WithAction("check the address, and that the hypervisor's API listens there")
	}
	cause := *b.Explain(err)
	switch seen := presented(err); {
	case seen == "":
	case h.IsRegistered():
		cause.WithAction("if the host's certificate was renewed, accept it with 'pleiad host update %s --fingerprint %s'", cmp.Or(h.Name, h.ID), seen)
	case h.Fingerprint == "" && cause.Data["expected"] == "":
		cause.WithAction("verify the fingerprint on the host, and pass it with --fingerprint %s", seen)
	}
	return &cause
}

// presented returns the fingerprint of the untrusted certificate that caused an error, or "".
func presented(err error) string {
	if cause := model.AsError(err); cause.Code == model.CodeHostCertificate {
		return cause.Data["fingerprint"]
	}
	return ""
}

// SetHostZone assigns an availability zone to a host that has none. As in Photon, the zone
// cannot change later, because VM placement depends on it.
func (s *Service) SetHostZone(ctx context.Context, id string, op model.HostSetAvailabilityZoneOperation) (*model.Task, error) {
	task := s.CompletedTask("SET_AVAILABILITYZONE", model.Entity{ID: id, Kind: "host"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Lookup(tx, store.Hosts, id, model.CodeHostNotFound)
		if err != nil {
			return err
		}
		if h.AvailabilityZone != "" {
			return model.Errorf(model.CodeHostZoneAlreadySet, "host %s is already in availability zone %s", h.Title(), h.AvailabilityZone).
				With("id", id).With("availabilityZone", h.AvailabilityZone).
				WithAction("delete the host, and register it in the other zone")
		}
		if _, err := store.Lookup(tx, store.Zones, op.AvailabilityZoneID, model.CodeAvailabilityZoneNotFound); err != nil {
			return err
		}
		h.AvailabilityZone = op.AvailabilityZoneID
		return errors.Join(store.Hosts.Put(tx, h), store.Tasks.Put(tx, task))
	})
}

// SyncHosts checks the health of all hosts now.
func (s *Service) SyncHosts(ctx context.Context) (*model.Task, error) {
	all, _, err := store.Hosts.List(s.Store, store.Query{})
	if err != nil {
		return nil, err
	}
	for _, h := range all { // one by one: there may be more than fit into a transaction
		err := s.Update(ctx, func(tx *store.Tx) error { return store.IgnoreNotFound(requestCheck(tx, h.ID)) })
		if err != nil {
			return nil, err
		}
	}
	task := s.CompletedTask("SYNC_HOSTS_CONFIG", model.Entity{ID: "default", Kind: "deployment"})
	return task, s.Update(ctx, func(tx *store.Tx) error { return store.Tasks.Put(tx, task) })
}

// SyncHost checks the health of a host now.
func (s *Service) SyncHost(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask(stepProvision, model.Entity{ID: id, Kind: "host"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if _, err := store.Lookup(tx, store.Hosts, id, model.CodeHostNotFound); err != nil {
			return err
		}
		return errors.Join(requestCheck(tx, id), store.Tasks.Put(tx, task))
	})
}

// requestCheck requests a health check of a host, unless it is unreachable and therefore
// already being polled.
func requestCheck(tx *store.Tx, id string) error {
	h, err := store.Hosts.Get(tx, id)
	if err != nil || !h.Answers() {
		return err
	}
	reachable := model.ConditionOf(h.Conditions, model.ConditionReachable)
	reachable.Type, reachable.Reason = model.ConditionReachable, reasonRequested
	h.Conditions = model.SetCondition(h.Conditions, reachable)
	return store.Hosts.Put(tx, h)
}

// CheckRequested reports whether a health check of the host has been requested.
func CheckRequested(h *model.Host) bool {
	return model.ConditionOf(h.Conditions, model.ConditionReachable).Reason == reasonRequested
}

// CreateZone creates an availability zone.
func (s *Service) CreateZone(ctx context.Context, spec model.ZoneCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	z := &model.Zone{Meta: s.NewMeta("availability-zone", spec.Name), State: model.StateReady}
	task := s.CompletedTask("CREATE_ZONE", model.Entity{ID: z.ID, Kind: z.Kind})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		return errors.Join(store.Zones.Put(tx, z), store.Tasks.Put(tx, task))
	})
}

// DeleteZone deletes an availability zone that no host or pool uses.
func (s *Service) DeleteZone(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_ZONE", model.Entity{ID: id, Kind: "availability-zone"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		z, err := store.Lookup(tx, store.Zones, id, model.CodeAvailabilityZoneNotFound)
		if err != nil {
			return err
		}
		if n, err := store.Hosts.Count(tx, store.Query{Index: "zone", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("availability-zone", z.Meta, model.Count(n, "host"))
		}
		if n, err := store.Clusters.Count(tx, store.Query{Index: "zone", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("availability-zone", z.Meta, "pools of "+model.Count(n, "cluster")).
				WithAction("delete them with 'pleiad cluster pool delete CLUSTER POOL'")
		}
		return errors.Join(store.Zones.Delete(tx, id), store.Tasks.Put(tx, task))
	})
}

// DeleteHost deletes a host without VMs, and removes our images from it if it can be reached.
func (s *Service) DeleteHost(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_HOST", model.Entity{ID: id, Kind: "host"})
	clean, cancel := context.WithTimeout(context.WithoutCancel(ctx), CleanTimeout)
	defer cancel()
	images, d := s.copiesOn(clean, id) // connect first: deleting the host deletes its secret
	if d != nil {
		defer func() { _ = d.Close() }() // best effort
	}
	err := checkEmpty(s.Store, id)
	if errors.Is(err, model.ErrorOf(model.CodeContainerNotEmpty)) { // only disks are left
		err = cmp.Or(handOverDisks(ctx, s.Store, s.Writer, id), checkEmpty(s.Store, id))
	}
	if err != nil {
		return nil, err
	}
	if err := s.forgetInBatches(ctx, id); err != nil {
		return nil, err
	}
	err = s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if err := checkEmpty(tx, id); err != nil {
			return err
		}
		// Cancel any registration or evacuation in progress.
		for _, operation := range []string{"CREATE_HOST", opEnterMaintenance} {
			if err := s.EndOpen(tx, id, operation, model.Errorf(model.CodeConcurrentTask, "the host was deleted").With("task", task.ID)); err != nil {
				return err
			}
		}
		return errors.Join(forgetMachine(tx, id), forget(tx, s.Images, id), store.Tasks.Put(tx, task))
	})
	if err != nil {
		return task, err
	}
	s.Sessions.Drop(id)
	for _, img := range images {
		if err := d.DeleteImage(clean, img.ID); err != nil {
			s.Log.Warn("cannot remove an image from a deleted host", "host", id, "image", img.ID, "error", err)
		}
	}
	return task, nil
}

// forgetMachine deletes a host's machine, which revokes its key. If the machine stayed, a second
// approval would hide that a tenant has been root there.
func forgetMachine(tx *store.Tx, hostID string) error {
	h, err := store.Hosts.Get(tx, hostID)
	if err != nil || !h.Facts.TenantIsRoot {
		return err
	}
	return store.IgnoreNotFound(store.Machines.Delete(tx, h.Facts.Identity))
}

// checkEmpty refuses a host that has VMs or persistent disks, or is the gateway of a subnet.
func checkEmpty(r store.Reader, id string) error {
	h, err := store.Lookup(r, store.Hosts, id, model.CodeHostNotFound)
	if err != nil {
		return err
	}
	if n, err := countOccupants(r, id); err != nil {
		return err
	} else if n > 0 {
		return model.Errorf(model.CodeHostHasVMs, "the host has %s", model.Count(n, "VM")).
			With("id", id).With("vmCount", fmt.Sprint(n)).WithAction("move them with 'pleiad host enter-maintenance HOST', or delete them")
	}
	if n, err := store.Subnets.Count(r, store.Query{Index: "hostId", Value: id}); err != nil {
		return err
	} else if n > 0 {
		return model.Errorf(model.CodeStateError, "the host is the gateway of %s", model.Count(n, "subnet")).
			With("id", id).WithAction("move each with 'pleiad subnet update SUBNET --host HOST', or delete it")
	}
	if disks, err := ledger.DisksInUse(r, store.Query{Index: "hostId", Value: id}); err != nil {
		return err
	} else if len(disks) > 0 {
		return tasks.NotEmpty("host", h.Meta, model.Count(len(disks), "persistent disk"))
	}
	return nil
}

// copiesOn returns the images to remove from a host that is about to be deleted, and a
// dedicated connection to it. It returns nil if the host is unreachable or has VMs.
func (s *Service) copiesOn(ctx context.Context, id string) ([]*model.Image, hypervisor.Driver) {
	h, err := store.Hosts.Get(s.Store, id)
	if err != nil || !h.Answers() || h.Facts.TenantIsRoot { // a machine loses its connection with its host
		return nil, nil
	}
	if n, err := store.VMs.Count(s.Store, store.Query{Index: "hostId", Value: id}); err != nil || n > 0 {
		return nil, nil
	}
	images, err := s.Images.OnHost(id)
	if err != nil || len(images) == 0 {
		return nil, nil
	}
	d, err := s.Sessions.dial(ctx, h)
	if err != nil {
		s.Log.Warn("cannot remove images from a host that is being deleted", "host", id, "images", len(images), "error", err)
		return nil, nil
	}
	return images, d
}

// forgetInBatches deletes the records of a host's orphans and image copies until the rest fit
// into one transaction. If the host is not deleted after all, its health check finds them
// again.
func (s *Service) forgetInBatches(ctx context.Context, id string) error {
	orphans, _, err := store.Orphans.List(s.Store, store.Query{Index: "hostId", Value: id})
	if err != nil {
		return err
	}
	err = tasks.InBatches(orphans[:max(len(orphans)-tasks.BatchSize, 0)], func(batch []*model.Orphan) error {
		return s.UpdateLedgers(ctx, func(tx *store.Tx) error { return forgetOrphans(tx, batch) })
	})
	if err != nil {
		return err
	}
	images, err := s.Images.OnHost(id)
	if err != nil {
		return err
	}
	return tasks.InBatches(images[:max(len(images)-tasks.BatchSize, 0)], func(batch []*model.Image) error {
		return s.Update(ctx, func(tx *store.Tx) error { return s.Images.ForgetCopies(tx, batch, id) })
	})
}

func forgetOrphans(tx *store.Tx, orphans []*model.Orphan) error {
	for _, o := range orphans {
		if err := ledger.ForgetOrphan(tx, o.ID); err != nil {
			return err
		}
	}
	return nil
}

// forget removes a host and everything that is recorded about it.
func forget(tx *store.Tx, images Images, id string) error {
	copies, err := images.OnHost(id)
	if err != nil {
		return err
	}
	if err := images.ForgetCopies(tx, copies, id); err != nil {
		return err
	}
	if err := unmount(tx, id, func(*model.Datastore, string) bool { return true }); err != nil {
		return err
	}
	orphans, _, err := store.Orphans.List(tx, store.Query{Index: "hostId", Value: id})
	if err != nil {
		return err
	}
	if err := forgetOrphans(tx, orphans); err != nil {
		return err
	}
	return errors.Join(
		store.Hosts.Delete(tx, id),
		store.IgnoreNotFound(store.Secrets.Delete(tx, id)),
		store.IgnoreNotFound(ledger.HostUsages.Delete(tx, id)),
	)
}
