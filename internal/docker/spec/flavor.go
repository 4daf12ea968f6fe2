package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// leastMemory is what a machine needs to run its Engine and a small container.
const leastMemory = 512 << 20

// Flavor is the size of a machine.
type Flavor struct {
	Name string
	Size model.Capacity
	// Warm is set if a pool keeps spare machines with this flavor for the project.
	Warm bool
}

// ChooseFlavor returns the smallest flavor that fits a container. The smallest warm one comes first, because it starts at once.
func ChooseFlavor(all []Flavor, needed model.Capacity) (string, error) {
	all = slices.SortedFunc(slices.Values(all), func(a, b Flavor) int {
		return cmp.Or(cmp.Compare(a.Size.Memory, b.Size.Memory), cmp.Compare(a.Size.MilliCPU, b.Size.MilliCPU), cmp.Compare(a.Name, b.Name))
	})
	if warm := slices.IndexFunc(all, func(f Flavor) bool { return f.Warm }); warm >= 0 {
		all = slices.Insert(all, 0, all[warm])
	}
	for _, f := range all {
		if f.Fits(needed) {
			return f.Name, nil
		}
	}
	var limits []string
	if needed.MilliCPU > 0 {
		limits = append(limits, fmt.Sprintf("--cpus %g", float64(needed.MilliCPU)/1000))
	}
	if needed.Memory > 0 {
		limits = append(limits, fmt.Sprintf("--memory %dm", needed.Memory>>20))
	}
	return "", Invalid("no flavor has room for a machine's own system and the container: %s", cmp.Or(strings.Join(limits, " "), "it needs 512 MB")).
		WithAction("lower --cpus or --memory, or ask an operator to create a larger flavor")
}

// Fits reports whether a container gets what it needs. The reserve is that of the node image's pleiad-node-defaults.
func (f Flavor) Fits(needed model.Capacity) bool {
	reserve := min(256<<20+f.Size.Memory/20, f.Size.Memory/4)
	return f.Size.Memory >= leastMemory && f.Size.Memory-reserve >= needed.Memory && f.Size.MilliCPU >= needed.MilliCPU
}
