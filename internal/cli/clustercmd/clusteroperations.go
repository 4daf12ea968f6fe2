package clustercmd

import (
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// operationsText has a line for each operation.
func operationsText(c types.Cluster) string {
	var lines []string
	for _, o := range c.Operations {
		line := o.Title
		if o.Detail != "" {
			line += ": " + o.Detail
		}
		if o.WaitsFor != "" {
			line += "; waits for the " + o.WaitsFor
		}
		if o.TaskID != "" {
			line += " (task " + o.TaskID + ")"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
