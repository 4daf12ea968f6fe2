package kindtest

import (
	"cmp"
	"fmt"

	"github.com/pleiad/pleiad/internal/kind"
)

// health carries out decisions until nothing changes, and describes what is wrong with the cluster.
func (w *World) health() ([]string, error) {
	var out []string
	for range 10 {
		d := w.Decide()
		for _, r := range d.Replace {
			out = append(out, fmt.Sprintf("replace  %s: %s", w.ByID(r.NodeID).VM.Name, r.Why))
		}
		if err := w.CarryOut(); err != nil {
			return nil, err
		}
		if len(d.Issue) == 0 {
			w.StoreStatus()
		}
		if Idle(d) {
			break
		}
	}
	for _, c := range w.View.Cluster.Conditions {
		if c.Status != "True" && c.Type != "RoutingMesh" {
			out = append(out, fmt.Sprintf("%s=%s %s (%s)", c.Type, c.Status, c.Reason, c.Message))
		}
	}
	if w.Last.Failed != nil {
		out = append(out, fmt.Sprintf("FAILED   %v", w.Last.Failed))
	}
	if out == nil {
		return []string{"healthy"}, nil
	}
	return out, nil
}

// lanes returns the steps that a node has yet to do.
func lanes(n *kind.Node) []string {
	var out []string
	for _, s := range n.Plan.Steps {
		if !n.Report.Done(s) {
			out = append(out, fmt.Sprintf("%-10s %s: %s", cmp.Or(s.Lane, "-"), s.ID, s.Title))
		}
	}
	return out
}
