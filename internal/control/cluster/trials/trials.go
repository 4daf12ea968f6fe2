// Package trials tries a host by doing the real work once. It copies a node image, starts a node, waits for its report,
// has it write to a new disk, reaches it at a floating address, and deletes all that again.
//
// The node is a solo node in a project that has no tenant and lasts as long as the trial. So it takes the same way through the
// controller as any other, and costs nobody's quota. The steps of the trial's task record how far it has come, so another
// server can continue it.
package trials

import (
	"cmp"
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// trial is a running trial. Its project has the same id.
type trial struct {
	ID     string `json:"id"`
	HostID string `json:"hostId"`
	// TaskID is the trial's task or, once that is canceled, the task that deletes the node.
	TaskID string `json:"taskId"`

	Type     string `json:"type"`
	ImageID  string `json:"imageId"`
	SubnetID string `json:"subnetId"`
	Flavor   string `json:"flavor,omitempty"`

	// NodeID, DiskID and Floating are set once they exist, and stay when they are deleted.
	NodeID   string `json:"nodeId,omitempty"`
	DiskID   string `json:"diskId,omitempty"`
	Floating string `json:"floating,omitempty"`
	// AttachID is the task that attaches the disk.
	AttachID string `json:"attachId,omitempty"`
}

var records = store.NewCollection("host-trials", store.Schema[trial]{
	ID:    func(t *trial) string { return t.ID },
	Index: map[string]func(*trial) []string{"hostId": func(t *trial) []string { return []string{t.HostID} }},
})

// order returns the order for a trial's node.
func (t *trial) order(c *clusters.Core, p *model.Project, h *model.Host) (admission.TrialOrder, error) {
	like := model.ClusterCreateSpec{Name: p.Name, Type: t.Type, ImageID: t.ImageID, SubnetID: t.SubnetID, VMFlavor: t.Flavor}

	return c.Planner().Trial(p, h, like)
}

// Service starts and stops trials.
type Service struct {
	*clusters.Core
	tasks.Writer
	Connectors hypervisor.Connectors
	// Upgraded reports whether all servers have this release.
	Upgraded func(context.Context) (bool, error)
}

// TryHost starts a trial. It refuses one for which an image, a subnet, a flavor or room is missing.
func (s *Service) TryHost(ctx context.Context, hostID string, spec model.HostTrialSpec) (*model.Task, error) {
	h, err := store.Lookup(s.Store, store.Hosts, hostID, model.CodeHostNotFound)
	if err != nil {
		return nil, err
	}
	if err := s.admit(ctx, h, spec); err != nil {
		return nil, err
	}

	t, project, err := s.plan(ctx, h, spec)
	if err != nil {
		return nil, err
	}

	task := s.NewTask(model.OpTryHost, model.Entity{ID: h.ID, Kind: "host"}, stepNames()...)
	t.TaskID = task.ID

	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := checkIdle(tx, h); err != nil {
			return err
		}

		return errors.Join(records.Put(tx, t), store.Projects.Put(tx, project), store.Tasks.Put(tx, task))
	})
}

func (s *Service) admit(ctx context.Context, h *model.Host, spec model.HostTrialSpec) error {
	if upgraded, err := s.Upgraded(ctx); err != nil || !upgraded { // they would never continue it
		older := model.Errorf(model.CodeStateError, "servers of an older release are running").WithAction("upgrade them first")
		return cmp.Or[error](err, older)
	}
	if err := checkIdle(s.Store, h); err != nil {
		return err
	}
	if err := checkReady(h); err != nil {
		return err
	}

	if connector := s.Connectors[h.Driver]; connector != nil && !spec.AcceptCost {
		if cost := connector.Describe().TrialCost; cost != "" {
			return model.Errorf(model.CodeInvalidEntity, "acceptCost is required, because a trial on host %s will %s", h.Title(), cost).
				WithAction("to accept that, run 'pleiad host check %s --trial --yes'", h.Title())
		}
	}

	return nil
}

func checkIdle(r store.Reader, h *model.Host) error {
	running, _, err := records.List(r, store.Query{Index: "hostId", Value: h.ID})
	if err != nil || len(running) == 0 {
		return err
	}

	return model.Errorf(model.CodeConcurrentTask, "a trial is running on host %s", h.Title()).With("task", running[0].TaskID).
		WithAction("wait with 'pleiad task monitor %s'", running[0].TaskID)
}

func checkReady(h *model.Host) error {
	if h.State != model.HostReady {
		return model.Errorf(model.CodeStateError, "host %s is %s, so it takes no nodes", h.Title(), h.State).
			WithAction("make it READY first; 'pleiad host show %s' says more", h.Title())
	}
	if err := h.Unreachable(); err != nil {
		return err
	}

	return nil
}

// Stop has the node of a trial deleted. The service's writer must come from Canceling.
func (s *Service) Stop(ctx context.Context, canceled *model.Task) (*model.Task, error) {
	task := s.NewTask(model.OpCancel, canceled.Entity, model.StepTrialDelete)

	return task, s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		running, _, err := records.List(tx, store.Query{Index: "hostId", Value: canceled.Entity.ID})
		if err != nil {
			return err
		}

		for _, t := range running { // a host has one while its task runs
			t.TaskID = task.ID
			if err := records.Put(tx, t); err != nil {
				return err
			}
		}

		return store.Tasks.Put(tx, task)
	})
}
