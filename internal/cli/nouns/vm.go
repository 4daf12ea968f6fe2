package nouns

import (
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var VMs = kit.Resource[types.VM, client.VMs]{
	Noun: "vm", Short: "Manage VMs", Example: "web-1", Scope: kit.InProject,
	Client: func(c *client.Client) client.VMs { return c.VMs },
	Ref:    func(v types.VM) kit.Ref { return kit.Ref{ID: v.ID, Name: v.Name} },
	Columns: []kit.Column[types.VM]{
		{"ID", func(v types.VM) string { return v.ID }},
		{"Name", func(v types.VM) string { return v.Name }},
		{"State", func(v types.VM) string { return string(v.State) }},
	},
	Details: []kit.Column[types.VM]{
		{"ID", func(v types.VM) string { return v.ID }},
		{"Name", func(v types.VM) string { return v.Name }},
		{"State", func(v types.VM) string { return string(v.State) }},
		{"Flavor", func(v types.VM) string { return v.Flavor }},
		{"Source image ID", func(v types.VM) string { return v.SourceImageID }},
		{"Host", func(v types.VM) string { return v.Host }},
		{"Datastore", func(v types.VM) string { return v.Datastore }},
		{"Disks", func(v types.VM) string {
			disks := make([]string, len(v.AttachedDisks))
			for i, d := range v.AttachedDisks {
				disks[i] = strings.Join(strings.Fields(strings.Join([]string{d.Name, d.Kind, d.Flavor, strconv.Itoa(d.CapacityGB) + " GB", d.Path, d.ID}, " ")), " ")
			}
			return strings.Join(disks, "\n")
		}},
		{"Metadata", func(v types.VM) string { return kit.PairsText(v.Metadata) }},
		{"Tags", func(v types.VM) string { return strings.Join(v.Tags, ",") }},
		{"Networks", func(v types.VM) string {
			networks := make([]string, len(v.Networks))
			for i, n := range v.Networks {
				networks[i] = strings.Join([]string{n.Network, n.MACAddress, n.IPAddress}, " ")
			}
			return strings.Join(networks, "\n")
		}},
		{"Cluster ID", func(v types.VM) string { return v.ClusterID }},
		{"Role", func(v types.VM) string { return v.Role }},
		{"Pool", func(v types.VM) string { return v.Pool }},
		{"Error", func(v types.VM) string { return kit.ErrorText(v.Error) }},
		{"Conditions", func(v types.VM) string { return kit.ConditionsText(v.Conditions) }},
	},
	Verdict: kit.Verdict[types.VM]{Of: func(v types.VM) *types.Health { return v.Health }, Advice: "run 'pleiad vm show %s'"},
	Optional: []kit.Column[types.VM]{
		{"Container image", func(v types.VM) string { return v.ContainerImage }},
		{"Allowed sources", func(v types.VM) string { return v.AllowedSources }},
		{"Deletion protection", func(v types.VM) string { return kit.OnText(v.DeletionProtection) }},
	},
	ForPeople: []kit.Column[types.VM]{
		{"Backups", func(v types.VM) string { return backupsText(v.BackupSchedule, v.LastBackup) }},
		{"Machine size", func(v types.VM) string { return v.Size }},
		{"PCI devices", func(v types.VM) string { return DevicesText(v.Devices) }},
	},
	State:      func(v types.VM) string { return string(v.State) },
	People:     VMListing,
	Everywhere: kit.Everywhere[types.VM]{Kind: kit.KindVM, Project: func(v types.VM) string { return v.ProjectID }},
	List:       client.VMs.List,
	Get:        client.VMs.Get,
	Remove:     client.VMs.Delete,
	Protect:    client.VMs.Protect,
	Tasks:      client.VMs.Tasks,
}

// AddressOf returns the first IP address of a VM.
func AddressOf(v types.VM) string {
	for _, n := range v.Networks {
		if n.IPAddress != "" {
			return n.IPAddress
		}
	}
	return ""
}

// backupsText says how a VM or a disk is backed up, or nothing if it never was.
func backupsText(schedule types.DataSchedule, last types.BackupOutcome) string {
	var parts []string
	if schedule.IsOn() {
		parts = append(parts, "every "+(time.Duration(schedule.IntervalMinutes)*time.Minute).String())
	}

	if last.Error != nil {
		parts = append(parts, "the last has failed: "+last.Error.Message)
	} else if last.Time != 0 {
		parts = append(parts, "last at "+kit.TimeText(last.Time))
	}
	return strings.Join(parts, "; ")
}
