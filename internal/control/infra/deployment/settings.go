package deployment

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/auth/passwordcheck"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

// ID is the id of the one deployment.
const ID = "default"

var entity = model.Entity{ID: ID, Kind: "deployment"}

// Service changes the settings of the deployment.
type Service struct {
	tasks.Base
	tasks.Writer
	// Dial reaches the registries and proxies whose passwords are set. Without it, none is checked.
	Dial passwordcheck.Dial
}

// PauseSystem makes the API refuse changes, and stops what PauseBackgroundTasks stops. Tasks that
// are running continue, and lost nodes are still replaced.
func (s *Service) PauseSystem(ctx context.Context) (*model.Task, error) {
	return s.change(ctx, "PAUSE_SYSTEM", func(d *model.Deployment) error {
		d.State = model.StatePaused
		return nil
	})
}

// PauseBackgroundTasks stops the work that BackgroundPaused lists.
func (s *Service) PauseBackgroundTasks(ctx context.Context) (*model.Task, error) {
	return s.change(ctx, "PAUSE_BACKGROUND_TASKS", func(d *model.Deployment) error {
		if d.State != model.StatePaused { // a full pause already covers background tasks
			d.State = model.StateBackgroundPaused
		}
		return nil
	})
}

// ResumeSystem ends either pause.
func (s *Service) ResumeSystem(ctx context.Context) (*model.Task, error) {
	return s.change(ctx, "RESUME_SYSTEM", func(d *model.Deployment) error {
		d.State = model.StateReady
		return nil
	})
}

// BackgroundPaused reports whether the system is paused in either way. That stops the pruning of
// tasks, the removal of orphans, automatic restores, autoscaling, the filling of warm pools, and the
// start of upgrades by windows and rollouts. Scheduled backups continue.
func BackgroundPaused(r store.Reader) (bool, error) {
	d, err := store.Deployments.Get(r, ID)
	if err != nil {
		return false, store.IgnoreNotFound(err)
	}
	return d.State == model.StatePaused || d.State == model.StateBackgroundPaused, nil
}

// PausedError is the cause that conditions show for work that waits for the end of a pause.
func PausedError() *model.Error {
	return model.Errorf(model.CodeSystemPaused, "background tasks are paused").WithAction("ask an operator to run 'pleiad deployment resume'")
}

// WakeClustersOnPause wakes a reconciler for every cluster when a pause begins or ends.
func WakeClustersOnPause(w *reconcile.Waker) {
	reconcile.Follow(w, store.Deployments, func(e store.Event[model.Deployment]) {
		if e.Old != nil && e.New != nil && e.Old.State != e.New.State {
			reconcile.WakeAll(w, store.Clusters, func(c *model.Cluster) string { return c.ID })
		}
	})
}

// linkPattern matches URLs that are safe to show to all users.
var linkPattern = regexp.MustCompile(`^https?://[\w.:\[\]-]+(/[\w.:~%-]+)*$`)

// UpdateDeployment changes settings that apply to the nodes of all clusters. The clusters
// apply them on their own; their conditions show the progress.
func (s *Service) UpdateDeployment(ctx context.Context, spec model.DeploymentUpdateSpec) (*model.Task, error) {
	warnings, err := s.checkPasswords(ctx, spec)
	if err != nil {
		return nil, err
	}
	task := s.CompletedTask("UPDATE_DEPLOYMENT", entity)
	task.Steps[0].Warnings = warnings
	return task, s.commit(ctx, task, func(tx *store.Tx, d *model.Deployment) (err error) {
		if spec.PrometheusURL != nil {
			d.PrometheusURL = strings.TrimRight(*spec.PrometheusURL, "/")
			if d.PrometheusURL != "" && !linkPattern.MatchString(d.PrometheusURL) {
				return model.Errorf(model.CodeInvalidEntity, "prometheusUrl must be an http or https URL without a user or a query")
			}
		}
		if spec.SeparateTenants != nil {
			d.SeparateTenants = *spec.SeparateTenants
		}
		d.CreatorOwns = cmp.Or(spec.CreatorOwns, d.CreatorOwns)
		if spec.AddressLimit != nil {
			if d.AddressLimit, err = checkAddressLimit(*spec.AddressLimit); err != nil {
				return err
			}
		}
		if err := setUndo(d, spec); err != nil {
			return err
		}
		if spec.CPUOvercommit != nil {
			d.CPUOvercommit = *spec.CPUOvercommit
			if err := model.ValidateCPUOvercommit(d.CPUOvercommit); err != nil {
				return err
			}
		}
		if spec.WebhookProxyHosts != nil {
			if d.WebhookProxyHosts, err = webhook.CheckProxyHosts(*spec.WebhookProxyHosts); err != nil {
				return err
			}
		}
		if spec.WebhookNetworks != nil {
			if d.WebhookNetworks, err = webhook.CheckNetworks(*spec.WebhookNetworks); err != nil {
				return err
			}
		}
		o, _, err := UpdatedOutbound(tx, ID, d.Egress, spec.Egress, spec.Passwords)
		if err != nil {
			return err
		}
		d.Egress, d.PasswordsFor = o.Egress, o.Accounts.Names()
		return PutAccounts(tx, ID, o.Accounts)
	})
}

func (s *Service) checkPasswords(ctx context.Context, spec model.DeploymentUpdateSpec) (warnings []model.Error, _ error) {
	before, err := Outbound(s.Store)
	if err != nil || s.Dial == nil {
		return nil, err
	}
	after, set, err := UpdatedOutbound(s.Store, ID, before.Egress, spec.Egress, spec.Passwords)
	if err != nil {
		return nil, err
	}
	return passwordcheck.Try(ctx, s.Dial, after, set)
}

func setUndo(d *model.Deployment, spec model.DeploymentUpdateSpec) error {
	const maxLimitGB = 1 << 30

	d.UndoDays, d.UndoLimitGB = *cmp.Or(spec.UndoDays, &d.UndoDays), *cmp.Or(spec.UndoLimitGB, &d.UndoLimitGB)
	switch {
	case d.UndoDays < 0 || d.UndoDays > model.MaxUndoDays:
		return model.Errorf(model.CodeInvalidEntity, "undoDays must be 0 to %d (was %d)", model.MaxUndoDays, d.UndoDays).WithAction("pass 0 to turn undo off")
	case d.UndoLimitGB < 0 || d.UndoLimitGB > maxLimitGB:
		return model.Errorf(model.CodeInvalidEntity, "undoLimitGb must be 0 to %d (was %d)", maxLimitGB, d.UndoLimitGB).WithAction("pass 0 for no limit")
	}
	return nil
}

// checkAddressLimit returns the setting to store. An empty one means the default.
func checkAddressLimit(text string) (string, error) {
	if strings.TrimSpace(text) == "" {
		return "", nil
	}
	limit, err := quota.ParseAddressLimit("addressLimit", text)
	return limit.String(), err
}

// SetDeploymentGroups replaces the security groups of the deployment, which tenants and
// projects inherit.
func (s *Service) SetDeploymentGroups(ctx context.Context, names []string) (*model.Task, error) {
	if _, err := tenancy.SecurityGroups(names); err != nil {
		return nil, err
	}
	return s.change(ctx, "UPDATE_DEPLOYMENT_SECURITY_GROUPS", func(d *model.Deployment) error {
		d.Auth.SecurityGroups = names
		return nil
	})
}

// SetImageDatastores records which datastores should hold images.
func (s *Service) SetImageDatastores(ctx context.Context, names []string) (*model.Task, error) {
	if len(names) == 0 {
		return nil, model.Errorf(model.CodeInvalidEntity, "items must name at least one datastore")
	}
	return s.change(ctx, "UPDATE_IMAGE_DATASTORES", func(d *model.Deployment) error {
		known, _, err := store.Datastores.List(s.Store, store.Query{})
		if err != nil {
			return err
		}
		for _, name := range names {
			if !slices.ContainsFunc(known, func(k *model.Datastore) bool { return k.Name == name || k.ID == name }) {
				return model.Errorf(model.CodeDatastoreNotFound, "no host has a datastore %q", model.Clip(name)).With("id", model.Clip(name)).
					WithAction("choose one that 'pleiad datastore list' shows")
			}
		}
		d.ImageDatastores = names
		return nil
	})
}

func (s *Service) change(ctx context.Context, operation string, change func(*model.Deployment) error) (*model.Task, error) {
	task := s.CompletedTask(operation, entity)
	return task, s.commit(ctx, task, func(_ *store.Tx, d *model.Deployment) error { return change(d) })
}

func (s *Service) commit(ctx context.Context, task *model.Task, change func(*store.Tx, *model.Deployment) error) error {
	return s.Update(ctx, func(tx *store.Tx) error {
		d, err := store.Lookup(tx, store.Deployments, ID, model.CodeDeploymentNotFound)
		if err != nil {
			return err
		}
		if err := change(tx, d); err != nil {
			return err
		}
		return errors.Join(store.Deployments.Put(tx, d), store.Tasks.Put(tx, task))
	})
}
