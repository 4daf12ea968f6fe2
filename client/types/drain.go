// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// DrainOptions say how a task drains the nodes that it removes.
type DrainOptions struct {
	// Force ignores disruption budgets.
	Force bool
	// TimeoutSeconds limits the drain of each node; 0 means DefaultDrainTimeout.
	TimeoutSeconds int
}
