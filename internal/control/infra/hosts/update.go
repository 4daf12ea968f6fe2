package hosts

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// UpdateHost changes the credentials, the pinned certificate, the settings or the tenant of a host. It stores
// them only after a test connection succeeds.
func (s *Service) UpdateHost(ctx context.Context, id string, spec model.HostUpdateSpec) (*model.Task, error) {
	task := s.CompletedTask("UPDATE_HOST", model.Entity{ID: id, Kind: "host"})
	h, before, err := s.registered(id)
	if err != nil {
		return nil, err
	}
	if spec.CPUOvercommit != nil {
		if err := model.ValidateCPUOvercommit(*spec.CPUOvercommit); err != nil {
			return nil, err
		}
	}
	if err := model.ValidateHostLabels("labels", spec.Labels); err != nil {
		return nil, err
	}
	if onlyPlacement(spec) {
		return task, s.updatePlacement(ctx, task, spec)
	}
	after := before
	after.Username, after.Password = cmp.Or(spec.Username, before.Username), cmp.Or(spec.Password, before.Password)
	after.Fingerprint = cmp.Or(NormalizeFingerprint(spec.Fingerprint), before.Fingerprint)
	try, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	if len(spec.Metadata) > 0 {
		driver := before.connector.Describe()
		if after.Metadata, err = mergeMetadata(driver, before.Metadata, spec.Metadata); err != nil {
			return nil, err
		}
		task.Steps[0].Warnings = ignoredMetadata(driver.Settings, withoutRestrictions(spec.Metadata))
		if err := after.admit(try, s.Clock); err != nil {
			return nil, explain(s.Base, h, err)
		}
	}
	var facts model.HostFacts
	if after.Fingerprint, facts, err = after.facts(try); err != nil {
		return nil, explain(s.Base, h, err)
	}
	err = s.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Lookup(tx, store.Hosts, id, model.CodeHostNotFound)
		if err != nil {
			return err
		}
		if len(spec.Metadata) > 0 {
			h.Metadata = after.Metadata
			scope := scopeOf(before.connector.Describe().Settings, h.Metadata)
			if err := setScope(tx, h, scope, facts); err != nil {
				return err
			}
			if err := checkNewFacts(tx, h, facts); err != nil {
				return err
			}
		}
		if spec.TenantID != nil {
			if err := checkTenant(tx, *spec.TenantID); err != nil {
				return err
			}
			if err := ledger.Dedicate(tx, h, *spec.TenantID); err != nil {
				return err
			}
		}
		if err := setPlacement(h, spec); err != nil {
			return err
		}
		h.Username, h.Fingerprint, h.PresentedFingerprint = after.Username, after.Fingerprint, ""
		// Marking the host reachable wakes everything that waits for it.
		h.Conditions = model.SetCondition(h.Conditions, model.Condition{Type: model.ConditionReachable, Status: "True", Time: s.Now()})
		if err := setFacts(s.Base, tx, h, facts); err != nil {
			return err
		}

		return errors.Join(store.Secrets.Put(tx, secretToStore(s.Connectors, h, after.Password)), store.Tasks.Put(tx, task))
	})
	if err != nil {
		return nil, err
	}
	s.Sessions.rejections.forget(h.Address)
	return task, s.updateSiblings(ctx, h, before, after)
}

// registered returns a host that has completed its registration, and its login.
func (s *Service) registered(id string) (*model.Host, login, error) {
	h, err := store.Lookup(s.Store, store.Hosts, id, model.CodeHostNotFound)
	if err != nil {
		return nil, login{}, err
	}
	if !h.IsRegistered() {
		return nil, login{}, model.Errorf(model.CodeStateError, "host %s is %s", h.Title(), h.State).With("id", id).
			WithAction("wait until it is registered, or delete it")
	}
	l, err := s.Sessions.storedLogin(s.Store, id)
	return h, l, err
}

// mergeMetadata applies changes to a copy of a host's metadata. An empty value removes its key.
func mergeMetadata(driver hypervisor.Description, metadata, changes map[string]string) (map[string]string, error) {
	changes, err := withRestrictions(driver, metadata, changes)
	if err != nil {
		return nil, err
	}
	merged := map[string]string{}
	maps.Copy(merged, metadata)
	maps.Copy(merged, changes)
	maps.DeleteFunc(merged, func(_, value string) bool { return value == "" })
	return merged, cmp.Or(checkSpelling(driver.Settings, changes), checkGrowth(metadata, merged))
}

// setScope accepts other identifying settings if they lead to the same host. They must change
// when a name in the hypervisor changes or becomes ambiguous.
func setScope(tx *store.Tx, h *model.Host, scope string, facts model.HostFacts) error {
	if scope == h.Scope {
		return nil
	}
	if facts.Identity == "" || facts.Identity != h.Facts.Identity && facts.Identity != h.Facts.FirstIdentity {
		return model.Errorf(model.CodeInvalidEntity, "metadata: the settings %q select another host than %s", scope, h.Title()).
			WithAction("register another host, then evacuate and delete this one")
	}
	h.Scope = scope
	return checkUnique(tx, h)
}

// checkNewFacts refuses settings under which a host could no longer use its images, VMs or disks.
func checkNewFacts(tx *store.Tx, h *model.Host, facts model.HostFacts) error {
	if was := h.Facts.Isolation; was != "" && was != facts.Isolation {
		return model.Errorf(model.CodeInvalidEntity, "metadata: the isolation of host %s is %s and cannot change", h.Title(), was).
			WithAction("evacuate and delete the host, then register it again")
	}
	usage, err := ledger.HostUsages.Get(tx, h.ID)
	if err != nil {
		return err
	}
	for _, d := range h.Facts.Datastores {
		if usage.Datastores[d.Name] > 0 && !slices.ContainsFunc(facts.Datastores, func(n model.HostDatastore) bool { return n.Name == d.Name }) {
			return model.Errorf(model.CodeInvalidEntity, "metadata: the new settings exclude datastore %s, which has VMs or disks", d.Name).
				WithAction("keep the datastore in the settings until it is empty")
		}
	}
	return checkIsolation(h)
}

// updateSiblings passes a new certificate or password on to the other hosts at the same address
// that still have the old one. They would otherwise stay unreachable, and could lock the account.
func (s *Service) updateSiblings(ctx context.Context, updated *model.Host, before, after login) error {
	all, _, err := store.Hosts.List(s.Store, store.Query{})
	for _, h := range all {
		if h.ID == updated.ID || h.Address != updated.Address || h.Driver != updated.Driver || !h.IsRegistered() {
			continue
		}
		err = errors.Join(err, s.Update(ctx, func(tx *store.Tx) error {
			own, err1 := s.Sessions.storedLogin(tx, h.ID)
			h, err2 := store.Hosts.Get(tx, h.ID)
			if err := errors.Join(err1, err2); err != nil {
				return store.IgnoreNotFound(err)
			}
			if own.Fingerprint == before.Fingerprint {
				h.Fingerprint = after.Fingerprint
			}
			if own.account() == before.account() && own.Username == after.Username {
				own.Password = after.Password
			}
			return errors.Join(store.Hosts.Put(tx, h), store.Secrets.Put(tx, secretToStore(s.Connectors, h, own.Password)))
		}))
	}
	return err
}
