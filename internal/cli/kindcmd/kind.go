package kindcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

var kindColumns = []kit.Column[types.ClusterKind]{
	{"Type", func(k types.ClusterKind) string { return string(k.Type) }},
	{"Title", func(k types.ClusterKind) string { return k.Title }},
	{"Roles", func(k types.ClusterKind) string { return clustercmd.NodeRoleNames(k, ",") }},
	{"Description", func(k types.ClusterKind) string { return k.Description }},
}

var nodeRoleColumns = []kit.Column[types.NodeRole]{
	{"Role", func(r types.NodeRole) string { return r.Name }},
	{"Group", func(r types.NodeRole) string { return string(r.Group) }},
	{"Counts", func(r types.NodeRole) string { return cmp.Or(kit.Joined(r.Counts, ", ", strconv.Itoa), "any") }},
	{"Default", func(r types.NodeRole) string { return strconv.Itoa(r.DefaultCount) }},
	{"Data disk", func(r types.NodeRole) string { return kit.GigabytesText(r.DataDiskGB) }},
	{"Description", func(r types.NodeRole) string { return r.Description }},
}

var settingColumns = []kit.Column[types.ClusterSetting]{
	{"Setting", func(s types.ClusterSetting) string { return s.Name }},
	{"Values", clustercmd.AllowedText},
	{"Default", func(s types.ClusterSetting) string { return s.Default }},
	{"Change", func(s types.ClusterSetting) string { return string(cmp.Or(s.Change, types.ChangeFixed)) }},
	{"Description", func(s types.ClusterSetting) string { return s.Description }},
}

var parameterColumns = []kit.Column[types.ClusterParameter]{
	{"Parameter", func(p types.ClusterParameter) string { return p.Name }},
	{"Change", func(p types.ClusterParameter) string { return string(p.Change) }},
	{"Default", func(p types.ClusterParameter) string { return p.Default }},
	{"Values", func(p types.ClusterParameter) string {
		if p.Setting != "" {
			return "another name for " + p.Setting
		}
		return convert.To[model.ClusterParameter](p).Allowed()
	}},
}

func init() { kit.Register(kit.ForEveryone, kindCommand) }

func kindCommand(s *kit.Session) *cobra.Command {
	list := &cobra.Command{
		Use: "list", Short: "List the types of cluster that you can create", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			all, err := nouns.EnabledKinds(ctx, api)
			if err != nil {
				return err
			}
			return kit.PrintList(s.Out, kindColumns, all, nil)
		}),
	}
	return kit.GroupCommand("kind", "Show the kinds of cluster, and write your own", list, kindShow(s), kindInit(s), kindCheck(s), kindTry(s), kindSchema(s))
}

func kindShow(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show TYPE", Short: "Show the roles and settings of a type", Args: kit.Args(1, 1),
		Example: "  pleiad kind show " + clustercmd.DefaultClusterType, ValidArgsFunction: clustercmd.CompleteEnabledTypes(s),
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			all, err := nouns.EnabledKinds(ctx, api)
			if err != nil {
				return err
			}
			k := nouns.KindNamed(all, args[0])
			if k == nil {
				return fmt.Errorf("no type %q is enabled; list the types with \"pleiad kind list\"", args[0])
			}
			return printKind(s.Out, *k)
		}),
	}
}

func printKind(out *kit.Printer, k types.ClusterKind) error {
	if out.Format != kit.FormatTable {
		return kit.PrintObject(out, kindColumns, k)
	}
	details := []kit.Column[types.ClusterKind]{
		kindColumns[0], kindColumns[1], kindColumns[3],
		{"Features", func(k types.ClusterKind) string {
			return kit.Joined(k.Features, ", ", func(f types.KindFeature) string { return string(f) })
		}},
		{"Example", func(k types.ClusterKind) string { return k.Example }},
		{"Not tested", untestedText},
	}
	if err := kit.PrintObject(out, details, k); err != nil {
		return err
	}
	settings := settingColumns
	if len(k.PoolSettings) > 0 {
		perPool := func(s types.ClusterSetting) string {
			return strconv.FormatBool(slices.Contains(k.PoolSettings, s.Name))
		}
		settings = slices.Insert(slices.Clone(settings), len(settings)-1, kit.Column[types.ClusterSetting]{"Per pool", perPool})
	}
	return cmp.Or(printSection(out, nodeRoleColumns, k.Roles), printSection(out, settings, k.Settings),
		printSection(out, clustercmd.ActionColumns, k.Actions), printSection(out, clustercmd.LoginRoleColumns, k.LoginRoles),
		printSection(out, parameterColumns, k.Parameters))
}

// printSection prints a table after an empty line, unless it has no rows.
func printSection[T any](out *kit.Printer, columns []kit.Column[T], rows []T) error {
	if len(rows) == 0 {
		return nil
	}
	out.Say("")
	return kit.PrintTable(out, columns, rows)
}

func untestedText(k types.ClusterKind) string {
	var lines []string
	for _, role := range k.Roles {
		if role.Untested != "" {
			lines = append(lines, role.Name+": "+kit.OneLine(role.Untested))
		}
	}
	return strings.Join(lines, "\n")
}
