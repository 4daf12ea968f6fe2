package clustercmd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/rules/option"
)

var differenceColumns = []kit.Column[types.CopyDifference]{
	{"Differs in", func(d types.CopyDifference) string { return d.What }},
	{"Original", func(d types.CopyDifference) string { return d.Original }},
	{"Copy", func(d types.CopyDifference) string { return d.Copy }},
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
func announceCopy(ctx context.Context, s *kit.Session, api *client.Client, projectID string, spec types.ClusterCreateSpec) error {
	if spec.BackupID == "" {
		return nil
	}
	if p, err := api.Clusters.Preview(ctx, projectID, spec); err == nil {
		return printDifferences(s, p.Differences)
	}
	return nil
}

func printDifferences(s *kit.Session, all []types.CopyDifference) error {
	const always = "The copy gets its own name, addresses and keys."
	if s.Out.Format != kit.FormatTable {
		return nil
	}
	if len(all) == 0 {
		_, err := fmt.Fprintln(s.Env.Stderr, always, "Otherwise it is like the original.")
		return err
	}

	if _, err := fmt.Fprintln(s.Env.Stderr, always); err != nil {
		return err
	}
	return kit.PrintTable(&kit.Printer{W: s.Env.Stderr}, differenceColumns, all)
}
