package nouns

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var Disks = kit.Resource[types.Disk, client.Disks]{
	Noun: "disk", Short: "Manage persistent disks", Example: "data", Scope: kit.InProject,
	Client: func(c *client.Client) client.Disks { return c.Disks },
	Ref:    func(d types.Disk) kit.Ref { return kit.Ref{ID: d.ID, Name: d.Name} },
	Columns: []kit.Column[types.Disk]{
		{"ID", func(d types.Disk) string { return d.ID }},
		{"Name", func(d types.Disk) string { return d.Name }},
		{"State", func(d types.Disk) string { return string(d.State) }},
	},
	Details: []kit.Column[types.Disk]{
		{"ID", func(d types.Disk) string { return d.ID }},
		{"Name", func(d types.Disk) string { return d.Name }},
		{"State", func(d types.Disk) string { return string(d.State) }},
		{"Capacity", func(d types.Disk) string { return strconv.Itoa(d.CapacityGB) + " GB" }},
		{"Flavor", func(d types.Disk) string { return d.Flavor }},
		{"VMs", func(d types.Disk) string { return strings.Join(d.VMs, ",") }},
		{"Host", func(d types.Disk) string { return d.Host }},
		{"Datastore", func(d types.Disk) string { return d.Datastore }},
		{"Tags", func(d types.Disk) string { return strings.Join(d.Tags, ",") }},
		{"Error", func(d types.Disk) string { return kit.ErrorText(d.Error) }},
		{"Conditions", func(d types.Disk) string { return kit.ConditionsText(d.Conditions) }},
	},
	Optional: []kit.Column[types.Disk]{
		{"Cluster", ownerText}, {"Claim", claimText}, {"Source", sourceText}, {"Protected", protectionText}, {"Set aside until", setAsideText},
		{"Deletion protection", func(v types.Disk) string { return kit.OnText(v.DeletionProtection) }},
	},
	ForPeople:  []kit.Column[types.Disk]{{"Backups", func(d types.Disk) string { return backupsText(d.BackupSchedule, d.LastBackup) }}},
	OtherNames: func(d types.Disk) []string { return strings.Fields(d.Claim) },
	Outdated:   released,
	State:      func(d types.Disk) string { return string(d.State) },
	People:     diskListing,
	Everywhere: kit.Everywhere[types.Disk]{Kind: kit.KindDisk, Project: func(v types.Disk) string { return v.ProjectID }},
	List:       client.Disks.List,
	Get:        client.Disks.Get,
	Remove:     client.Disks.Delete,
	Protect:    client.Disks.Protect,
	Tasks:      client.Disks.Tasks,
}

func protectionText(d types.Disk) string {
	switch {
	case !d.Protected:
		return ""
	case len(d.FormerOwners) == 0:
		return "for owners of the project"
	}
	return "for owners of the project, and " + strings.Join(d.FormerOwners, ", ")
}

func setAsideText(d types.Disk) string {
	if d.SetAsideUntil == 0 {
		return ""
	}
	return kit.TimeText(d.SetAsideUntil)
}

func ownerText(d types.Disk) string { return cmp.Or(d.ClusterName, d.ClusterID) }

func released(d types.Disk) bool { return d.Claim != "" && d.ClusterID == "" }

func claimText(d types.Disk) string {
	if released(d) {
		return d.Claim + " (released)"
	}
	return d.Claim
}

func sourceText(d types.Disk) string {
	switch {
	case d.SourceID == "":
		return ""
	case d.Snapshot:
		return "snapshot of " + d.SourceID
	}
	return "clone of " + d.SourceID
}
