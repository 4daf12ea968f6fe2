package placement

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/model"
)

// shortOf names what the hosts are short of, by the code of a refusal.
var shortOf = map[model.Code]string{
	model.CodeNotEnoughMemory:    "memory",
	model.CodeNotEnoughCPU:       "CPU",
	model.CodeNotEnoughDatastore: "storage",
}

// Conceal returns a refusal as tenants see it: without the number of hosts, their states and their
// free capacity, which would reveal what other tenants do. It returns other errors unchanged.
func Conceal(err error) error {
	e := model.AsError(err)
	if e.Data["hosts"] == "" {
		return err
	}
	node := e.Data["node"]
	if c := model.Capability(e.Data["capability"]); c != "" {
		return model.Errorf(e.Code, "%s needs %s, which no suitable host supports", node, c.Title()).
			With("node", node).With("capability", string(c)).WithAction("%s", e.Action)
	}
	if devices := e.Data["devices"]; devices != "" {
		return model.Errorf(e.Code, "no available host has the PCI devices for %s (%s)", node, devices).
			With("node", node).With("devices", devices).WithAction("%s", e.Action)
	}
	if e.Code == model.CodeUnfulfillableAffinities || e.Code == model.CodeNoSuchResource {
		return model.Errorf(e.Code, "no host meets the requirements of %s", node).With("node", node).WithAction("%s", e.Action)
	}
	return model.Errorf(e.Code, "no available host has enough %s for %s", cmp.Or(shortOf[e.Code], "capacity"), node).With("node", node).
		WithAction("request less, or ask an operator, who finds the details in the server's log")
}
