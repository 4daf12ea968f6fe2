package store

import (
	"strconv"

	"github.com/pleiad/pleiad/internal/model"
)

// Deleted is what users see of the deletions that can be undone.
var Deleted = NewCollection("deleted", Schema[model.Deleted]{
	ID: func(d *model.Deleted) string { return d.ID },
	Index: map[string]func(*model.Deleted) []string{
		"projectId": func(d *model.Deleted) []string { return []string{d.ProjectID} },
		"tenantId":  func(d *model.Deleted) []string { return []string{d.TenantID} },
	},
})

// Remains has the objects behind Deleted. The disks that were deleted with a cluster are only here.
var Remains = NewCollection("remains", Schema[model.Remains]{
	ID: func(r *model.Remains) string { return r.ID },
	Index: map[string]func(*model.Remains) []string{
		"tenantId": func(r *model.Remains) []string { return []string{r.TenantID} },
		"hostId":   func(r *model.Remains) []string { return []string{r.Place().HostID} },
		"partOf":   func(r *model.Remains) []string { return []string{r.Undo.PartOf} },
		"gaveWay": func(r *model.Remains) []string {
			return []string{strconv.FormatBool(r.Purged == model.PurgedForSpace || r.Purged == model.PurgedForAddress)}
		},
		"onHost": func(r *model.Remains) []string { return append(dataDisks(r.VM), r.Place().Volume) },
	},
})
