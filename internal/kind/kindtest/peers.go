package kindtest

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
)

// peers returns a line for each node whose plan configures keepalived, with the names of its peers.
func (w *World) peers() []string {
	var lines []string
	for _, n := range w.View.Nodes {
		_, after, found := strings.Cut(keepalivedConfig(n), "unicast_peer {")
		if !found {
			continue
		}
		section, _, _ := strings.Cut(after, "}")
		line := n.VM.Name + ":"
		for _, other := range w.View.Nodes {
			if slices.Contains(strings.Fields(section), other.Address().String()) {
				line += " " + other.VM.Name
			}
		}
		lines = append(lines, line)
	}
	return lines
}

func keepalivedConfig(n kind.Node) string {
	if n.Plan == nil {
		return ""
	}
	for _, step := range n.Plan.Steps {
		for _, f := range step.Files {
			if f.Path == floating.ConfigFile {
				return string(f.Content)
			}
		}
	}
	return ""
}
