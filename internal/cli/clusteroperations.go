package cli

import (
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

var clusterOperations = column[types.Cluster]{"In progress", func(c types.Cluster) string {
	var titles []string
	for _, o := range c.Operations {
		if o.WaitsFor != "" {
			o.Title += " (waiting)"
		}
		titles = append(titles, o.Title)
	}
	return strings.Join(titles, ", ")
}}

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
