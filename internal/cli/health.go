package cli

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/client/types"
)

// verdict is how the commands of a noun show the server's verdict on the health of its objects.
type verdict[T any] struct {
	of func(T) *types.Health
	// advice says how to learn more about an object, whose name it takes.
	advice string
}

// health returns the zero value if the server gives no verdict.
func (v verdict[T]) health(item T) types.Health {
	if v.of == nil {
		return types.Health{}
	}
	return *cmp.Or(v.of(item), &types.Health{})
}

// addTo puts the verdict on one object, with its first problem, below the state in its details.
func (v verdict[T]) addTo(details []column[T], item T) []column[T] {
	h := v.health(item)
	if h.Status == "" {
		return details
	}

	text := string(h.Status)
	if h.Problem != "" {
		text += ": " + oneLine(h.Problem)
	}
	if h.Action != "" {
		text += "\n  Next: " + oneLine(h.Action)
	}

	state := slices.IndexFunc(details, func(c column[T]) bool { return c.title == "State" })
	return slices.Insert(slices.Clone(details), state+1, column[T]{"Health", func(T) string { return text }})
}

// hint ends a list with the command for the first object that has a problem.
func (v verdict[T]) hint(p *printer, items []T, argumentFor func(T) string) {
	ill := slices.DeleteFunc(slices.Clone(items), func(item T) bool {
		return v.health(item).Problem == "" || v.health(item).Status == types.HealthPending
	})
	if len(ill) == 0 {
		return
	}

	p.say("Not healthy: %d. To see why, %s", len(ill), fmt.Sprintf(v.advice, argumentFor(ill[0])))
}

var clusterReadyNodes = column[types.Cluster]{"Nodes", func(c types.Cluster) string {
	if c.Health == nil {
		return ""
	}
	return fmt.Sprintf("%d/%d", c.Health.ReadyNodes, c.Health.Nodes)
}}
