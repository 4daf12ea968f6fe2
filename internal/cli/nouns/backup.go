package nouns

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

func ExpiryText(b types.ClusterBackup) string {
	if !b.Scheduled || b.ClusterDeletedTime == 0 {
		return ""
	}
	return kit.TimeText(b.ClusterDeletedTime + model.KeptAfterDeletion.Milliseconds())
}

var BackupColumns = []kit.Column[types.ClusterBackup]{
	{"ID", func(b types.ClusterBackup) string { return b.ID }},
	{"Name", func(b types.ClusterBackup) string { return b.Name }},
	{"Cluster", func(b types.ClusterBackup) string { return b.ClusterName }},
	{"State", func(b types.ClusterBackup) string { return string(b.State) }},
	{"Created", func(b types.ClusterBackup) string { return kit.TimeText(b.CreatedTime) }},
	{"Size", func(b types.ClusterBackup) string { return kit.BytesText(b.Size) }},
	{"Scheduled", func(b types.ClusterBackup) string { return strconv.FormatBool(b.Scheduled) }},
}

var ClusterBackups = kit.Resource[types.ClusterBackup, client.Backups]{
	Noun: "cluster backup", Short: "Back up and restore clusters", Example: "before-upgrade", Scope: kit.InProject,
	Loss:    func() string { return "for good" },
	Client:  func(c *client.Client) client.Backups { return c.Backups },
	Ref:     func(b types.ClusterBackup) kit.Ref { return kit.Ref{ID: b.ID, Name: b.Name} },
	Columns: BackupColumns,
	Details: slices.Concat(BackupColumns, []kit.Column[types.ClusterBackup]{
		{"Cluster ID", func(b types.ClusterBackup) string { return b.ClusterID }},
		{"Version", func(b types.ClusterBackup) string { return b.Version }},
		{"Pools", func(b types.ClusterBackup) string {
			return kit.Joined(b.Pools, ", ", func(p types.Pool) string { return fmt.Sprintf("%s (%d)", p.Name, p.Count) })
		}},
		{"Stored on", func(b types.ClusterBackup) string {
			if b.BucketID != "" {
				return "S3-compatible storage"
			}
			return model.Count(len(b.Replicas), "server")
		}},
	}),
	Optional: []kit.Column[types.ClusterBackup]{
		{"Increment of", func(b types.ClusterBackup) string { return b.BaseID }},
		{"Deletion protection", func(v types.ClusterBackup) string { return kit.OnText(v.DeletionProtection) }},
	},
	ForPeople: append([]kit.Column[types.ClusterBackup]{{"Expires", ExpiryText}}, originalColumns...),
	People:    backupListing,
	Everywhere: kit.Everywhere[types.ClusterBackup]{
		Kind: kit.KindBackup, Project: func(v types.ClusterBackup) string { return v.ProjectID },
	},
	List:    client.Backups.List,
	Get:     client.Backups.Get,
	Remove:  client.Backups.Delete,
	Protect: client.Backups.Protect,
}

// originalColumns show what a cluster from a backup inherits.
var originalColumns = []kit.Column[types.ClusterBackup]{
	{"Image", ofOriginal(func(o types.ClusterOriginal) string { return o.ImageName })},
	{"Control plane", ofOriginal(func(o types.ClusterOriginal) string {
		return fmt.Sprintf("%d of %s", o.ControlPlane.Count, o.ControlPlane.Flavor)
	})},
	{"Subnet", ofOriginal(func(o types.ClusterOriginal) string { return o.SubnetName })},
	{"Cluster restored", func(b types.ClusterBackup) string {
		if b.SupersededBy.Time == 0 {
			return ""
		}
		return kit.TimeText(b.SupersededBy.Time)
	}},
}

func ofOriginal(text func(types.ClusterOriginal) string) func(types.ClusterBackup) string {
	return func(b types.ClusterBackup) string {
		if b.Original == nil {
			return ""
		}
		return text(*b.Original)
	}
}
