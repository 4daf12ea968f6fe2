package hosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/control/ledger"
	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// CreateHost registers a host. Its task connects to the host; if that fails, the task fails
// and the host's records are removed.
func (s *Service) CreateHost(ctx context.Context, spec model.HostCreateSpec) (*model.Task, error) {
	if spec.Driver == "" {
		spec.Driver = s.Connectors.Default()
	}
	if s.Connectors[spec.Driver] == nil {
		return nil, model.Errorf(model.CodeHostDriver, "this server has no driver %q", model.Clip(spec.Driver)).
			With("driver", model.Clip(spec.Driver)).WithAction("use one of: %s", strings.Join(s.Connectors.Names(), ", "))
	}
	if err := checkAddress(spec.Address); err != nil {
		return nil, err
	}
	if spec.Name != "" {
		if err := model.ValidateName("name", spec.Name); err != nil {
			return nil, err
		}
	}
	for i, t := range spec.UsageTags {
		if !slices.Contains([]string{model.UsageCloud, model.UsageMgmt, model.UsageImage}, t) {
			return nil, model.Errorf(model.CodeInvalidEntity, "usageTags[%d] must be CLOUD, MGMT or IMAGE (was %q)", i, model.Clip(t))
		}
	}
	h := &model.Host{
		Meta: s.NewMeta("host", spec.Name), Address: spec.Address, Driver: spec.Driver, Username: spec.Username,
		AvailabilityZone: spec.AvailabilityZone, UsageTags: spec.UsageTags, Metadata: spec.Metadata,
		Fingerprint: normalizeFingerprint(spec.Fingerprint), State: model.HostCreating,
	}
	secret := &model.Secret{ID: h.ID, Values: map[string][]byte{"password": []byte(spec.Password)}}
	task := s.NewTask("CREATE_HOST", model.Entity{ID: h.ID, Kind: "host"}, stepProvision)
	err := s.Update(ctx, func(tx *store.Tx) error {
		if h.AvailabilityZone != "" {
			if _, err := store.Lookup(tx, store.Zones, h.AvailabilityZone, model.CodeAvailabilityZoneNotFound); err != nil {
				return err
			}
		}
		return errors.Join(store.Hosts.Put(tx, h), store.Secrets.Put(tx, secret), store.Tasks.Put(tx, task))
	})
	if errors.Is(err, model.ErrorOf(model.CodeNameTaken)) && model.AsError(err).Data["name"] == store.Key(spec.Address) {
		err = model.Errorf(model.CodeDuplicateHost, "a host with the address %s already exists", spec.Address).
			With("address", spec.Address).WithAction("change it with 'pleiad host update', or delete it first")
	}
	return task, err
}

// normalizeFingerprint converts a SHA-256 fingerprint to lower case without colons.
func normalizeFingerprint(s string) string { return strings.ToLower(strings.ReplaceAll(s, ":", "")) }

// checkAddress requires a host name or IP address with an optional port, or unix:PATH.
func checkAddress(address string) error {
	if path, ok := strings.CutPrefix(address, "unix:"); ok {
		if !strings.HasPrefix(path, "/") || strings.ContainsRune(path, 0) {
			return model.Errorf(model.CodeInvalidEntity, "address unix:PATH must have an absolute path (was %q)", model.Clip(address))
		}
		return nil
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	} else if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return model.Errorf(model.CodeInvalidEntity, "address must have a port from 1 to 65535, or none (was %q)", model.Clip(address))
	}
	if a, err := netip.ParseAddr(host); err == nil {
		if host = a.Zone(); host == "" {
			return nil
		} // the zone is the name of an interface
	}
	if host == "" || len(host) > 253 || strings.ContainsFunc(host, func(r rune) bool {
		return r != '.' && r != '-' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}) {
		return model.Errorf(model.CodeInvalidEntity, "address must be a host name or an IP address, with an optional port, or unix:PATH (was %q)", model.Clip(address))
	}
	return nil
}

// UpdateHost changes the credentials or the pinned certificate of a host. It stores them only
// after a test connection succeeds.
func (s *Service) UpdateHost(ctx context.Context, id string, spec model.HostUpdateSpec) (*model.Task, error) {
	task := s.CompletedTask("UPDATE_HOST", model.Entity{ID: id, Kind: "host"})
	h, err := store.Lookup(s.Store, store.Hosts, id, model.CodeHostNotFound)
	if err != nil {
		return nil, err
	}
	if !h.IsRegistered() {
		return nil, model.Errorf(model.CodeStateError, "host %s is %s", h.Title(), h.State).With("id", id).
			WithAction("wait until it is registered, or delete it")
	}
	after := *h
	after.Username, after.Fingerprint = cmp.Or(spec.Username, h.Username), normalizeFingerprint(cmp.Or(spec.Fingerprint, h.Fingerprint))
	secret, err := store.Secrets.Get(s.Store, id)
	if err != nil {
		return nil, err
	}
	password := cmp.Or(spec.Password, string(secret.Values["password"]))
	try, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	d, fingerprint, err := s.Sessions.dialWith(try, &after, password)
	if err != nil {
		return nil, explain(h, err)
	}
	defer func() { _ = d.Close() }() // best effort
	if _, err := d.Facts(try); err != nil {
		return nil, explain(h, err)
	}
	err = s.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Lookup(tx, store.Hosts, id, model.CodeHostNotFound)
		if err != nil {
			return err
		}
		h.Username, h.Fingerprint = after.Username, fingerprint
		// Marking the host reachable wakes everything that waits for it.
		h.Conditions = model.SetCondition(h.Conditions, model.Condition{Type: model.ConditionReachable, Status: "True", Time: s.Now()})
		return errors.Join(store.Hosts.Put(tx, h), store.Secrets.Put(tx, secretToStore(s.Connectors, h, password)), store.Tasks.Put(tx, task))
	})
	s.Sessions.Drop(id)
	return task, err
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

// explain converts the error of a call limited by Timeout into an error for users.
func explain(h *model.Host, err error) *model.Error {
	if errors.Is(err, context.DeadlineExceeded) {
		return model.Errorf(model.CodeHostUnreachable, "%s did not answer within %s", h.Address, Timeout).
			WithAction("check the address, and that the hypervisor's API listens there")
	}
	return model.AsError(err)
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
	task := s.CompletedTask("CREATE_AVAILABILITYZONE", model.Entity{ID: z.ID, Kind: z.Kind})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		return errors.Join(store.Zones.Put(tx, z), store.Tasks.Put(tx, task))
	})
}

// DeleteZone deletes an availability zone without hosts.
func (s *Service) DeleteZone(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_AVAILABILITYZONE", model.Entity{ID: id, Kind: "availability-zone"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if _, err := store.Lookup(tx, store.Zones, id, model.CodeAvailabilityZoneNotFound); err != nil {
			return err
		}
		if n, err := store.Hosts.Count(tx, store.Query{Index: "zone", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("availability-zone", id, model.Count(n, "host"))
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
	if err := checkEmpty(s.Store, id); err != nil {
		return nil, err
	}
	if err := s.forgetInBatches(ctx, id); err != nil {
		return nil, err
	}
	err := s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if err := checkEmpty(tx, id); err != nil {
			return err
		}
		// Cancel any registration or evacuation in progress.
		for _, operation := range []string{"CREATE_HOST", opEnterMaintenance} {
			if err := s.EndOpen(tx, id, operation, model.Errorf(model.CodeConcurrentTask, "the host was deleted").With("task", task.ID)); err != nil {
				return err
			}
		}
		return errors.Join(forget(tx, s.Images, id), store.Tasks.Put(tx, task))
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

// checkEmpty refuses a host that has VMs or persistent disks.
func checkEmpty(r store.Reader, id string) error {
	if _, err := store.Lookup(r, store.Hosts, id, model.CodeHostNotFound); err != nil {
		return err
	}
	if n, err := store.VMs.Count(r, store.Query{Index: "hostId", Value: id}); err != nil {
		return err
	} else if n > 0 {
		return model.Errorf(model.CodeHostHasVMs, "the host has %s", model.Count(n, "VM")).
			With("id", id).With("vmCount", fmt.Sprint(n)).WithAction("delete its VMs and clusters first")
	}
	if n, err := store.Disks.Count(r, store.Query{Index: "hostId", Value: id}); err != nil {
		return err
	} else if n > 0 {
		return tasks.NotEmpty("host", id, model.Count(n, "persistent disk"))
	}
	return nil
}

// copiesOn returns the images to remove from a host that is about to be deleted, and a
// dedicated connection to it. It returns nil if the host is unreachable or has VMs.
func (s *Service) copiesOn(ctx context.Context, id string) ([]*model.Image, hypervisor.Driver) {
	h, err := store.Hosts.Get(s.Store, id)
	if err != nil || !h.Answers() {
		return nil, nil
	}
	if n, err := store.VMs.Count(s.Store, store.Query{Index: "hostId", Value: id}); err != nil || n > 0 {
		return nil, nil
	}
	images, err := s.Images.OnHost(id)
	if err != nil || len(images) == 0 {
		return nil, nil
	}
	d, _, err := s.Sessions.dial(ctx, h)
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
	datastores, _, err := store.Datastores.List(tx, store.Query{Index: "hostId", Value: id})
	if err != nil {
		return err
	}
	for _, d := range datastores {
		if err := store.Datastores.Delete(tx, d.ID); err != nil {
			return err
		}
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
