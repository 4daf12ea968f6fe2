package model

import "time"

// MaxDrainTimeout is the longest time that a task can wait for the drain of one node.
const MaxDrainTimeout = 24 * time.Hour

// DrainOptions say how a task drains the nodes that it removes.
type DrainOptions struct {
	// Force ignores disruption budgets.
	Force bool
	// TimeoutSeconds limits the drain of each node; 0 means DefaultDrainTimeout.
	TimeoutSeconds int
}

// Validate checks the limits of the timeout.
func (o DrainOptions) Validate() error {
	if limit := int(MaxDrainTimeout.Seconds()); o.TimeoutSeconds < 0 || o.TimeoutSeconds > limit {
		return Errorf(CodeInvalidEntity, "drainTimeoutSeconds must be 1 to %d, which is a day (was %d)", limit, o.TimeoutSeconds)
	}
	return nil
}

// SetDrain stores the options of the cluster's task.
func (c *Cluster) SetDrain(o DrainOptions) {
	c.ForceDrain, c.DrainTimeoutSeconds = o.Force, o.TimeoutSeconds
}
