package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var previewNodeColumns = []column[types.NodePreview]{
	{"Node", func(n types.NodePreview) string { return n.Name }},
	{"Role", func(n types.NodePreview) string { return n.Role }},
	{"Flavor", func(n types.NodePreview) string { return n.Flavor }},
}

var previewQuotaColumns = []column[types.QuotaUse]{
	{"Quota", func(q types.QuotaUse) string { return q.Key }},
	{"Requested", func(q types.QuotaUse) string { return amountText(q.Requested, q.Unit) }},
	{"Free", func(q types.QuotaUse) string { return amountText(q.Free, q.Unit) }},
	{"Limit", func(q types.QuotaUse) string { return amountText(q.Limit, q.Unit) }},
}

// previewCluster shows what a request would do. k may be nil. It fails if the request would be refused.
func previewCluster(ctx context.Context, s *session, api *client.Client, projectID string, spec types.ClusterCreateSpec, k *types.ClusterKind) error {
	p, err := api.Clusters.Preview(ctx, projectID, spec)
	if err != nil {
		return err
	}
	if k != nil {
		s.warnUntested(k, &p.Cluster)
	}
	if err := printPreview(s.out, p); err != nil {
		return err
	}
	if spec.BackupID != "" {
		s.out.say("")
		if err := printDifferences(s, p.Differences); err != nil {
			return err
		}
	}
	if len(p.Shortages) > 0 {
		return fmt.Errorf("the request would be refused:\n%s", joined(p.Shortages, "\n", shortageText))
	}
	s.out.say("\nCluster %s (%s) can be created. Nothing was changed.", spec.Name, p.Cluster.Version)
	return nil
}

func shortageText(e types.Error) string {
	return listEntry(fmt.Sprintf("%s (%s)", e.Message, e.Code), cmp.Or(e.Data["command"], e.Action))
}

// clusterChoices are the values that only some clusters have.
var clusterChoices = slices.Concat([]column[types.Cluster]{
	{"Data disks", func(c types.Cluster) string { return gigabytesText(c.DataDiskGB) }},
	{"Settings", func(c types.Cluster) string { return pairsText(c.Settings) }},
}, optionColumns())

func printPreview(out *printer, p *types.ClusterPreview) error {
	switch {
	case out.format.structured():
		return out.printDocument(p)
	case out.format == formatBare:
		return printList(out, previewQuotaColumns, p.Quota, nil)
	case len(p.Nodes) == 0: // without an image, the server cannot plan any
		return nil
	}
	if err := printTable(out, previewNodeColumns, p.Nodes); err != nil {
		return err
	}
	out.say("")
	if c := p.Cluster; len(c.Settings) > 0 || c.DataDiskGB > 0 {
		if err := printObject(out, clusterChoices, c); err != nil {
			return err
		}
		out.say("")
	}
	return printTable(out, previewQuotaColumns, p.Quota)
}
