package kit

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/client/types"
)

// Verdict is how the commands of a noun show the server's verdict on the health of its objects.
type Verdict[T any] struct {
	Of func(T) *types.Health
	// Advice says how to learn more about an object, whose name it takes.
	Advice string
}

// health returns the zero value if the server gives no verdict.
func (v Verdict[T]) health(item T) types.Health {
	if v.Of == nil {
		return types.Health{}
	}
	return *cmp.Or(v.Of(item), &types.Health{})
}

// addTo puts the verdict on one object, with its first problem, below the state in its details.
func (v Verdict[T]) addTo(details []Column[T], item T) []Column[T] {
	h := v.health(item)
	if h.Status == "" {
		return details
	}

	text := string(h.Status)
	if h.Problem != "" {
		text += ": " + OneLine(h.Problem)
	}
	if h.Action != "" {
		text += "\n  Next: " + OneLine(h.Action)
	}

	state := slices.IndexFunc(details, func(c Column[T]) bool { return c.Title == "State" })
	return slices.Insert(slices.Clone(details), state+1, Column[T]{"Health", func(T) string { return text }})
}

// hint ends a list with the command for the first object that has a problem.
func (v Verdict[T]) hint(p *Printer, items []T, argumentFor func(T) string) {
	ill := slices.DeleteFunc(slices.Clone(items), func(item T) bool {
		return v.health(item).Problem == "" || v.health(item).Status == types.HealthPending
	})
	if len(ill) == 0 {
		return
	}

	p.Say("Not healthy: %d. To see why, %s", len(ill), fmt.Sprintf(v.Advice, argumentFor(ill[0])))
}

var ClusterReadyNodes = Column[types.Cluster]{"Nodes", func(c types.Cluster) string {
	if c.Health == nil {
		return ""
	}
	return fmt.Sprintf("%d/%d", c.Health.ReadyNodes, c.Health.Nodes)
}}
