package firewalls

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// conditionRestricted exists, and is False, while a VM's host fails to take its sources.
const conditionRestricted = "SourcesRestricted"

// busyInterval is how often a VM is looked at while other work may replace it on its host.
const busyInterval = 2 * time.Second

// Service changes the allowed sources of VMs.
type Service struct {
	tasks.Base
	tasks.Writer
}

// SetVMSources starts the task that gives a VM's host the sources.
func (s *Service) SetVMSources(ctx context.Context, id string, spec model.AllowedSourcesSpec) (*model.Task, error) {
	if err := s.RequireUpgraded(ctx, "would ignore allowed sources"); err != nil {
		return nil, err
	}

	text := strings.TrimSpace(spec.AllowedSources)
	task := s.NewTask(model.OpSetAllowedSources, model.Entity{ID: id, Kind: "vm"}, model.OpSetAllowedSources)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		v, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound)
		if err != nil {
			return err
		}
		if err := checkEnforceable(tx, v, text); err != nil {
			return err
		}
		if err := Check(s.Store, v.ProjectID, text, v.AllowedSources); err != nil {
			return err
		}

		later := model.Errorf(model.CodeConcurrentTask, "a later request has set other sources").WithAction("see 'pleiad vm show %s'", v.Name)
		if err := s.EndOpen(tx, id, model.OpSetAllowedSources, later); err != nil {
			return err
		}
		if err := tasks.SetProject(tx, task, v.ProjectID); err != nil {
			return err
		}

		v.AllowedSources = text
		return errors.Join(store.VMs.Put(tx, v), store.Tasks.Put(tx, task))
	})
}

func checkEnforceable(r store.Reader, v *model.VM, text string) error {
	switch {
	case v.ClusterID != "":
		return model.Errorf(model.CodeInvalidOperation, "VM %s is a node, which has the sources of its cluster", v.Name).
			WithAction("run 'pleiad cluster update CLUSTER --allowed-sources LIST'")
	case v.IsNode():
		return model.Errorf(model.CodeInvalidOperation, "VM %s belongs to a container or a warm pool, and Pleiad replaces it at any time", v.Name).
			WithAction("keep it in a subnet of the project; see /manual/use/access#firewalls on the server")
	case v.Deleting:
		return model.Errorf(model.CodeStateError, "VM %s is being deleted", v.Name)
	case text == "":
		return nil
	}

	for _, id := range hostsOf(v) {
		h, err := store.Lookup(r, store.Hosts, id, model.CodeHostNotFound)
		if err != nil {
			return err
		}
		if !h.Facts.RestrictsSources {
			return model.CapabilityAllowedSources.Refusal("host " + h.Title())
		}
	}
	return nil
}

func hostsOf(v *model.VM) []string {
	if move := v.Relocation.Move; move != nil {
		return []string{v.HostID, move.Other.HostID}
	}
	return []string{v.HostID}
}

// Networks returns a VM's interfaces with the addresses that its sources have now.
func Networks(r store.Reader, v *model.VM) ([]model.VMNetwork, error) {
	var allowed []string
	if v.AllowedSources != "" {
		ranges, err := Resolve(r, v.ProjectID, v.AllowedSources)
		if err != nil {
			return nil, err
		}
		for _, r := range ranges {
			allowed = append(allowed, r.String())
		}
	}

	networks := slices.Clone(v.Networks)
	for i := range networks {
		networks[i].Restricted, networks[i].Sources = v.AllowedSources != "", allowed
	}
	return networks, nil
}

// Keeper makes hosts enforce the sources of their VMs. It implements reconcile.Noun for the ids of those VMs.
type Keeper struct {
	tasks.Base
	Sessions *hosts.Sessions
}

// Name implements reconcile.Noun.
func (Keeper) Name() string { return "vm-sources" }

// Place implements reconcile.Noun.
func (Keeper) Place(id string) (string, bool) { return id, true }

func hasSources(v *model.VM) bool {
	return v.AllowedSources != "" || slices.ContainsFunc(v.Networks, func(n model.VMNetwork) bool { return n.Restricted })
}

// IDs implements reconcile.Noun.
func (k Keeper) IDs() (ids []string, _ error) {
	all, _, err := store.VMs.List(k.Store, store.Query{})
	for _, v := range all {
		if hasSources(v) {
			ids = append(ids, v.ID)
		}
	}
	if err != nil {
		return nil, err
	}

	open, _, err := store.Tasks.List(k.Store, store.Query{Index: "state", Value: string(model.TaskQueued)})
	for _, t := range open {
		if isChange(t) {
			ids = append(ids, t.Entity.ID)
		}
	}
	return ids, err
}

func isChange(t *model.Task) bool {
	return t != nil && t.Operation == model.OpSetAllowedSources && t.Entity.Kind == "vm" && !t.State.Finished()
}

// Watch implements reconcile.Noun.
func (k Keeper) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Tasks, func(e store.Event[model.Task]) {
		if isChange(e.New) {
			w.Restart(e.New.Entity.ID)
		}
	})
	onNewAddresses(w, func(projectID string) {
		all, _, _ := store.VMs.List(k.Store, store.Query{Index: "projectId", Value: projectID}) // only a closed store fails
		for _, v := range all {
			if hasSources(v) {
				w.Wake(v.ID)
			}
		}
	})
}

// Reconcile implements reconcile.Noun.
func (k Keeper) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	v, err := store.VMs.Get(k.Store, id)
	switch {
	case errors.Is(err, store.ErrNotFound), err == nil && (v.Deleting || v.State == model.VMError):
		gone := model.Errorf(model.CodeStateError, "the VM was deleted, or has failed")
		return 0, w.Update(ctx, func(tx *store.Tx) error { return k.EndOpen(tx, id, model.OpSetAllowedSources, gone) })
	case err != nil:
		return 0, err
	case v.State == model.VMCreating || v.Loading || v.Relocation.Move != nil:
		return busyInterval, nil
	}

	networks, err := Networks(k.Store, v)
	if err != nil {
		return 0, err
	}

	failure := k.enforce(ctx, v, networks)
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}

	var isStale bool
	err = w.Update(ctx, func(tx *store.Tx) (err error) {
		isStale, err = k.record(tx, v, networks, failure)
		return err
	})
	if isStale {
		return busyInterval, err
	}
	return 0, errors.Join(failure, err)
}

func (k Keeper) enforce(ctx context.Context, v *model.VM, networks []model.VMNetwork) error {
	if !hasSources(v) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return k.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error {
		if firewall, ok := d.(hypervisor.Firewall); ok {
			return firewall.SetSources(ctx, v.Instance(), networks)
		}
		return model.CapabilityAllowedSources.Refusal("host " + v.Host)
	})
}

// record stores the outcome of enforce, unless the VM has changed so that it must be repeated.
func (k Keeper) record(tx *store.Tx, was *model.VM, networks []model.VMNetwork, failure error) (isStale bool, _ error) {
	v, err := store.VMs.Get(tx, was.ID)
	if err != nil {
		return true, store.IgnoreNotFound(err)
	}

	// The host may have the sources now, even if they have been turned off since.
	for i := range min(len(networks), len(v.Networks)) {
		if failure == nil || networks[i].Restricted {
			v.Networks[i].Restricted, v.Networks[i].Sources = networks[i].Restricted, networks[i].Sources
		}
	}
	if v.AllowedSources != was.AllowedSources || v.Instance() != was.Instance() || v.Relocation.Move != nil {
		return true, store.VMs.Put(tx, v)
	}

	var cause *model.Error
	if failure == nil {
		v.Conditions = slices.DeleteFunc(v.Conditions, func(c model.Condition) bool { return c.Type == conditionRestricted })
	} else {
		cause = k.Explain(failure)
		v.Conditions = model.SetCondition(v.Conditions, model.Condition{
			Type: conditionRestricted, Status: "False", Reason: string(cause.Code), Time: k.Now(),
			Message: "its host does not enforce the present sources: " + cause.Message, Action: "Pleiad keeps trying",
		})
	}
	if err := k.EndOpen(tx, v.ID, model.OpSetAllowedSources, cause); err != nil {
		return false, err
	}
	return false, store.VMs.Put(tx, v)
}
