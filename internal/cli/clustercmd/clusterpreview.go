package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var previewNodeColumns = []kit.Column[types.NodePreview]{
	{"Node", func(n types.NodePreview) string { return n.Name }},
	{"Role", func(n types.NodePreview) string { return n.Role }},
	{"Flavor", func(n types.NodePreview) string { return n.Flavor }},
}

var previewQuotaColumns = []kit.Column[types.QuotaUse]{
	{"Quota", func(q types.QuotaUse) string { return q.Key }},
	{"Requested", func(q types.QuotaUse) string { return kit.AmountText(q.Requested, q.Unit) }},
	{"Free", func(q types.QuotaUse) string { return kit.AmountText(q.Free, q.Unit) }},
	{"Limit", func(q types.QuotaUse) string { return kit.AmountText(q.Limit, q.Unit) }},
}

// previewCluster shows what a request would do. k may be nil. It fails if the request would be refused.
func previewCluster(
	ctx context.Context, s *kit.Session, api *client.Client, projectID string, spec types.ClusterCreateSpec, k *types.ClusterKind,
) error {
	p, err := api.Clusters.Preview(ctx, projectID, spec)
	if err != nil {
		return err
	}
	if k != nil {
		warnUntested(s, k, &p.Cluster)
	}
	if err := printPreview(s.Out, p); err != nil {
		return err
	}
	if spec.BackupID != "" {
		s.Out.Say("")
		if err := printDifferences(s, p.Differences); err != nil {
			return err
		}
	}
	if len(p.Shortages) > 0 {
		return fmt.Errorf("the request would be refused:\n%s", kit.Joined(p.Shortages, "\n", shortageText))
	}
	s.Out.Say("\nCluster %s (%s) can be created. Nothing was changed.", spec.Name, p.Cluster.Version)
	return nil
}

func shortageText(e types.Error) string {
	return kit.ListEntry(fmt.Sprintf("%s (%s)", e.Message, e.Code), cmp.Or(e.Data["command"], e.Action))
}

// clusterChoices are the values that only some clusters have.
var clusterChoices = slices.Concat([]kit.Column[types.Cluster]{
	{"Data disks", func(c types.Cluster) string { return kit.GigabytesText(c.DataDiskGB) }},
	{"Settings", func(c types.Cluster) string { return kit.PairsText(c.Settings) }},
}, optionColumns())

func printPreview(out *kit.Printer, p *types.ClusterPreview) error {
	switch {
	case out.Format.Structured():
		return out.PrintDocument(p)
	case out.Format == kit.FormatBare:
		return kit.PrintList(out, previewQuotaColumns, p.Quota, nil)
	case len(p.Nodes) == 0: // without an image, the server cannot plan any
		return nil
	}
	if err := kit.PrintTable(out, previewNodeColumns, p.Nodes); err != nil {
		return err
	}
	out.Say("")
	if c := p.Cluster; len(c.Settings) > 0 || c.DataDiskGB > 0 {
		if err := kit.PrintObject(out, clusterChoices, c); err != nil {
			return err
		}
		out.Say("")
	}
	return kit.PrintTable(out, previewQuotaColumns, p.Quota)
}
