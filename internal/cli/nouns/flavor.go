package nouns

import (
	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

var Flavors = kit.Resource[types.Flavor, client.Flavors]{
	Noun: "flavor", Short: "Manage the sizes of VMs and disks", Example: "small",
	Client: func(c *client.Client) client.Flavors { return c.Flavors },
	Ref:    func(f types.Flavor) kit.Ref { return kit.Ref{ID: f.ID, Name: f.Name} },
	Columns: []kit.Column[types.Flavor]{
		{"ID", func(f types.Flavor) string { return f.ID }},
		{"Name", func(f types.Flavor) string { return f.Name }},
		{"Kind", func(f types.Flavor) string { return f.Kind }},
		{"Cost", func(f types.Flavor) string {
			if len(f.Devices) > 0 {
				return kit.QuotaText(f.Cost) + ", " + DevicesText(f.Devices)
			}
			return kit.QuotaText(f.Cost)
		}},
	},
	Scripted: map[string]func(types.Flavor) string{
		"Cost": func(v types.Flavor) string { return kit.ScriptedQuota(v.Cost) },
	},
	List:   kit.All(client.Flavors.List),
	Get:    client.Flavors.Get,
	Remove: client.Flavors.Delete,
	Tasks:  client.Flavors.Tasks,
}

func DevicesText(d types.Devices) string { return model.Devices(d).String() }
