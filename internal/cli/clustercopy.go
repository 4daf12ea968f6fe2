package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/rules/option"
)

var differenceColumns = []column[types.CopyDifference]{
	{"Differs in", func(d types.CopyDifference) string { return d.What }},
	{"Original", func(d types.CopyDifference) string { return d.Original }},
	{"Copy", func(d types.CopyDifference) string { return d.Copy }},
}

// originalColumns show what a cluster from a backup inherits.
var originalColumns = []column[types.ClusterBackup]{
	{"Image", ofOriginal(func(o types.ClusterOriginal) string { return o.ImageName })},
	{"Control plane", ofOriginal(func(o types.ClusterOriginal) string {
		return fmt.Sprintf("%d of %s", o.ControlPlane.Count, o.ControlPlane.Flavor)
	})},
	{"Subnet", ofOriginal(func(o types.ClusterOriginal) string { return o.SubnetName })},
	{"Cluster restored", func(b types.ClusterBackup) string {
		if b.SupersededBy.Time == 0 {
			return ""
		}
		return timeText(b.SupersededBy.Time)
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

// omitted returns what a copy must not inherit. A request cannot tell an empty flag from a missing one.
func omitted(c *cobra.Command, egress types.EgressUpdate) ([]string, error) {
	given := map[string]json.RawMessage{}
	encoded, err := json.Marshal(egress)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(encoded, &given); err != nil {
		return nil, err
	}

	names := slices.Sorted(maps.Keys(given))
	for _, o := range option.All {
		if c.Flags().Changed(o.Flag) {
			names = append(names, o.Name)
		}
	}
	if c.Flags().Changed("additional-subnets") {
		names = append(names, "additionalSubnetIds")
	}
	if c.Flags().Changed("etcd") {
		names = append(names, "etcdCount")
	}
	return names, nil
}

// announceCopy lists how a cluster from a backup will differ from its original. If the request is wrong, sending it says so.
func announceCopy(ctx context.Context, s *session, api *client.Client, projectID string, spec types.ClusterCreateSpec) error {
	if spec.BackupID == "" {
		return nil
	}
	if p, err := api.Clusters.Preview(ctx, projectID, spec); err == nil {
		return printDifferences(s, p.Differences)
	}
	return nil
}

func printDifferences(s *session, all []types.CopyDifference) error {
	const always = "The copy gets its own name, addresses and keys."
	if s.out.format != formatTable {
		return nil
	}
	if len(all) == 0 {
		_, err := fmt.Fprintln(s.env.Stderr, always, "Otherwise it is like the original.")
		return err
	}

	if _, err := fmt.Fprintln(s.env.Stderr, always); err != nil {
		return err
	}
	return printTable(&printer{w: s.env.Stderr}, differenceColumns, all)
}
