package nodes

import (
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// maxPastSteps is the number of steps that are remembered after they have left a node's plan.
const maxPastSteps = 100

// pastWork is the part of a node's timeline that its report does not have.
type pastWork struct {
	NodeID string `json:"nodeId"`
	// Launch is what the host did, up to the start of the VM.
	Launch []model.Span `json:"launch,omitempty"`
	Steps  []model.Span `json:"steps,omitempty"`
}

// PastWork holds the work that each node no longer reports, by VM id.
var PastWork = store.NewCollection("past-work", store.Schema[pastWork]{
	ID: func(w *pastWork) string { return w.NodeID },
})

func changePastWork(tx *store.Tx, id string, change func(*pastWork)) error {
	past, err := PastWork.Get(tx, id)
	if errors.Is(err, store.ErrNotFound) {
		past = &pastWork{NodeID: id}
	} else if err != nil {
		return err
	}
	change(past)
	return PastWork.Put(tx, past)
}

// RecordLaunch stores how long a node's host took to create and start it.
func RecordLaunch(tx *store.Tx, id string, launch []model.Span) error {
	return changePastWork(tx, id, func(past *pastWork) { past.Launch = launch })
}

// PutPlan replaces a node's plan, and keeps the times of the steps that leave it. It reads those from
// cache, so that the node's reports do not conflict with the transaction.
func PutPlan(tx *store.Tx, cache store.Reader, p *plan.Plan, now int64) error {
	old, report, err := planAndReport(cache, p.NodeID)
	if err != nil {
		return err
	}
	if err := Plans.Put(tx, p); err != nil {
		return err
	}
	dropped := report.Spans(old.DroppedBy(*p), now)
	if len(dropped) == 0 {
		return nil
	}
	return changePastWork(tx, p.NodeID, func(past *pastWork) {
		past.Steps = append(past.Steps, dropped...)
		past.Steps = past.Steps[max(0, len(past.Steps)-maxPastSteps):]
	})
}

// Rename tells a spare its new name, and forgets its earlier work. The plan has no steps until the
// cluster's kind has decided. A solo node keeps those of its role.
func Rename(tx *store.Tx, v *model.VM) error {
	if err := store.IgnoreNotFound(PastWork.Delete(tx, v.ID)); err != nil {
		return err
	}
	renamed := &plan.Plan{NodeID: v.ID, Hostname: v.Name}
	if v.Solo {
		old, err := Plans.Get(tx, v.ID)
		if err != nil {
			return err
		}
		renamed.Steps = old.Steps
	}
	return Plans.Put(tx, renamed)
}

// planAndReport returns an empty plan and a nil report for a node that has none.
func planAndReport(r store.Reader, id string) (plan.Plan, *plan.Report, error) {
	p, err := Plans.Get(r, id)
	if err != nil {
		return plan.Plan{}, nil, store.IgnoreNotFound(err)
	}
	report, err := Reports.Get(r, id)
	return *p, report, store.IgnoreNotFound(err)
}

// Work returns what is known of a node's launch, its boot and its steps.
func Work(r store.Reader, id string, now int64) ([]model.Span, error) {
	p, report, err := planAndReport(r, id)
	if err != nil {
		return nil, err
	}
	current := report.Spans(p.Steps, now)
	past, err := PastWork.Get(r, id)
	if err != nil {
		return current, store.IgnoreNotFound(err)
	}
	if len(past.Launch) == 0 {
		return slices.Concat(past.Steps, current), nil
	}
	boot := model.Span{Title: "Boot and register", State: model.TaskStarted, StartTime: past.Launch[len(past.Launch)-1].EndTime, EndTime: now}
	enrollment, err := Enrollments.Get(r, id)
	if err == nil && enrollment.Time < past.Launch[0].StartTime { // it booted as a spare
		return slices.Concat(past.Launch, past.Steps, current), nil
	}
	if err == nil { // a node can register before its host confirms the start
		boot.State, boot.StartTime, boot.EndTime = model.TaskCompleted, min(boot.StartTime, enrollment.Time), enrollment.Time
	}
	return slices.Concat(past.Launch, []model.Span{boot}, past.Steps, current), store.IgnoreNotFound(err)
}

// BootStep waits for the services that the image starts by itself, such as the container runtime. A unit that has
// failed makes systemctl fail too, but is no reason to refuse the node.
var BootStep = plan.Step{ID: "spare-boot", Title: "Wait until the system has started", Command: &plan.Command{
	Argv: []string{"sh", "-c", `systemctl is-system-running --wait | grep -qxE 'running|degraded'`}, TimeoutSeconds: 300,
}}
