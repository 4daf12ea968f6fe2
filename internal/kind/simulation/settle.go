package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	// maxDecisions limits a stage. An upgrade takes about 15 for each node.
	maxDecisions = 1000
	// pause is the simulated time that passes whenever nothing happens, and patience its limit in a stage.
	pause    = 30 * time.Second
	patience = 30 * time.Minute

	// sampleKeySet has the generator of P-256 as its key, for kinds that convert the key.
	sampleKeySet = `{"keys":[{"kty":"EC","crv":"P-256","alg":"ES256","use":"sig","kid":"sample",` +
		`"x":"axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY","y":"T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"}]}`
)

// settle plays the controller and the nodes until the cluster is ready and at rest, and until done
// holds unless it is nil. It ends the cluster's task on the way, as the controller does.
func (c *cluster) settle(done func() bool) error {
	w, spec := c.world, c.world.View.Cluster
	var waited time.Duration
	for range maxDecisions {
		d := w.Decide()
		if d.Failed != nil {
			return d.Failed
		}
		if err := w.CarryOut(); err != nil {
			return fmt.Errorf("a decision cannot be carried out: %w", err)
		}
		if len(d.Issue) > 0 {
			c.giveSecretsTheirForm(d.Issue)
			continue
		}
		w.StoreStatus()
		w.FinishDeletions()
		switch worked := c.runNodes(); {
		case worked || !Idle(d):
		case d.Ready && spec.TaskID != "":
			spec.State, spec.TaskID, spec.Restore, spec.Recovery = model.ClusterReady, "", nil, nil
		case d.Ready && (done == nil || done()):
			return nil
		case waited >= patience:
			return fmt.Errorf("the cluster makes no progress: %s", c.pending())
		default:
			waited += pause
			c.wait()
		}
	}
	return fmt.Errorf("the cluster does not settle, because these keep changing: %s", c.changing())
}

// giveSecretsTheirForm replaces the World's readable texts where templates depend on the form.
func (c *cluster) giveSecretsTheirForm(issued []kind.Request) {
	for _, r := range issued {
		s := c.world.View.Secrets[r.Name]
		switch {
		case r.SigningKey:
			s.PublicKey = []byte(sampleKeySet)
		case r.Token != "":
			s.Token = strings.ReplaceAll(r.Token, "x", "a")
		}
		c.world.View.Secrets[r.Name] = s
	}
}

// runNodes starts new VMs, and lets all nodes that exist do their plans and find nothing wrong. It
// reports whether any had work.
func (c *cluster) runNodes() (worked bool) {
	w := c.world
	for i := range w.View.Nodes {
		n := &w.View.Nodes[i]
		if n.VM.State == model.VMCreating {
			n.VM.State, n.Report, worked = model.VMStarted, w.Agents.NewReport(&kind.Node{VM: n.VM}), true
		}
		if n.VM.State != model.VMStarted || n.Missing || n.Plan == nil || n.Report.PlanHash == n.Plan.Hash() {
			continue
		}
		w.Agents.RunSteps(n, plan.MaxSteps)
		for _, o := range n.Plan.Observe {
			SetObserved(n, plan.Observed{ID: o.ID})
		}
		worked = true
	}
	return worked
}

// output returns the output of a step that a node has done.
func (c *cluster) output(s plan.Step) string {
	c.uploaded = c.uploaded || s.Transfer != nil && s.Transfer.Upload
	c.downloaded = c.downloaded || s.Downloads() != ""
	if s.ID == "tokens" {
		return c.Invitation
	}
	return ""
}

func (c *cluster) wait() {
	v := &c.world.View
	v.Now += pause.Milliseconds()
	for i := range v.Nodes {
		if n := &v.Nodes[i]; n.Missing || n.VM.State == model.VMStopped {
			n.Silent += pause.Milliseconds()
		}
	}
}

// pending says what the last decision waits for.
func (c *cluster) pending() string {
	d := c.world.Last
	var reasons []string
	for _, operation := range slices.Sorted(maps.Keys(d.Progress)) {
		if p := d.Progress[operation]; p.State != model.TaskCompleted && p.Message != "" {
			reasons = append(reasons, p.Message)
		}
	}
	for _, condition := range d.Conditions {
		if condition.Status != "True" {
			reasons = append(reasons, condition.Type+": "+condition.Message)
		}
	}
	if len(reasons) == 0 {
		return "it is ready, but has not made the change"
	}
	return strings.Join(reasons, "; ")
}

// changing names the steps that the next decision changes again.
func (c *cluster) changing() string {
	var steps []string
	for id, p := range c.world.Decide().Apply {
		n := c.world.ByID(id)
		for _, s := range p.Steps {
			if !n.Report.Done(s) {
				steps = append(steps, fmt.Sprintf("%q on %s", s.Title, n.VM.Name))
			}
		}
	}
	if len(steps) == 0 {
		return "its nodes or secrets"
	}
	slices.Sort(steps)
	return strings.Join(steps, ", ")
}
