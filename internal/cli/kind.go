package cli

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
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/model"
)

var kindColumns = []column[types.ClusterKind]{
	{"Type", func(k types.ClusterKind) string { return string(k.Type) }},
	{"Title", func(k types.ClusterKind) string { return k.Title }},
	{"Roles", func(k types.ClusterKind) string { return nodeRoleNames(k, ",") }},
	{"Description", func(k types.ClusterKind) string { return k.Description }},
}

var nodeRoleColumns = []column[types.NodeRole]{
	{"Role", func(r types.NodeRole) string { return r.Name }},
	{"Group", func(r types.NodeRole) string { return string(r.Group) }},
	{"Counts", func(r types.NodeRole) string { return cmp.Or(joined(r.Counts, ", ", strconv.Itoa), "any") }},
	{"Default", func(r types.NodeRole) string { return strconv.Itoa(r.DefaultCount) }},
	{"Data disk", func(r types.NodeRole) string { return gigabytesText(r.DataDiskGB) }},
	{"Description", func(r types.NodeRole) string { return r.Description }},
}

var settingColumns = []column[types.ClusterSetting]{
	{"Setting", func(s types.ClusterSetting) string { return s.Name }},
	{"Values", allowedText},
	{"Default", func(s types.ClusterSetting) string { return s.Default }},
	{"Change", func(s types.ClusterSetting) string { return string(cmp.Or(s.Change, types.ChangeFixed)) }},
	{"Description", func(s types.ClusterSetting) string { return s.Description }},
}

var parameterColumns = []column[types.ClusterParameter]{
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

func nodeRoleNames(k types.ClusterKind, separator string) string {
	return joined(k.Roles, separator, func(r types.NodeRole) string { return r.Name })
}

// gigabytesText returns "" for 0.
func gigabytesText(size int) string {
	if size == 0 {
		return ""
	}
	return strconv.Itoa(size) + " GB"
}

// allowedText describes the values that a setting can have.
func allowedText(s types.ClusterSetting) string {
	text := "text"
	switch choices := settingChoices(s); {
	case len(choices) > 0:
		text = strings.Join(choices, " or ")
	case s.Pattern != "":
		text = "text that matches " + s.Pattern
	case s.Type == "integer" && s.Maximum != nil:
		text = convert.To[model.ClusterSetting](s).Rule().Range()
	case s.Type == "integer":
		text = fmt.Sprintf("%d or more", s.Minimum)
	}
	if s.Type == "list" {
		return "list of " + text
	}
	return text
}

func init() { register(forEveryone, kindCommand) }

func kindCommand(s *session) *cobra.Command {
	list := &cobra.Command{
		Use: "list", Short: "List the types of cluster that you can create", Args: args(0, 0),
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			all, err := enabledKinds(ctx, api)
			if err != nil {
				return err
			}
			return printList(s.out, kindColumns, all, nil)
		}),
	}
	return groupCommand("kind", "Show the kinds of cluster, and write your own", list, kindShow(s), kindInit(s), kindCheck(s), kindTry(s), kindSchema(s))
}

func kindShow(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "show TYPE", Short: "Show the roles and settings of a type", Args: args(1, 1),
		Example: "  pleiad kind show " + defaultClusterType, ValidArgsFunction: completeEnabledTypes(s),
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			all, err := enabledKinds(ctx, api)
			if err != nil {
				return err
			}
			k := kindNamed(all, args[0])
			if k == nil {
				return fmt.Errorf("no type %q is enabled; list the types with \"pleiad kind list\"", args[0])
			}
			return printKind(s.out, *k)
		}),
	}
}

func printKind(out *printer, k types.ClusterKind) error {
	if out.format != formatTable {
		return printObject(out, kindColumns, k)
	}
	details := []column[types.ClusterKind]{
		kindColumns[0], kindColumns[1], kindColumns[3],
		{"Features", func(k types.ClusterKind) string {
			return joined(k.Features, ", ", func(f types.KindFeature) string { return string(f) })
		}},
		{"Example", func(k types.ClusterKind) string { return k.Example }},
		{"Not tested", untestedText},
	}
	if err := printObject(out, details, k); err != nil {
		return err
	}
	settings := settingColumns
	if len(k.PoolSettings) > 0 {
		perPool := func(s types.ClusterSetting) string {
			return strconv.FormatBool(slices.Contains(k.PoolSettings, s.Name))
		}
		settings = slices.Insert(slices.Clone(settings), len(settings)-1, column[types.ClusterSetting]{"Per pool", perPool})
	}
	return cmp.Or(printSection(out, nodeRoleColumns, k.Roles), printSection(out, settings, k.Settings),
		printSection(out, actionColumns, k.Actions), printSection(out, loginRoleColumns, k.LoginRoles),
		printSection(out, parameterColumns, k.Parameters))
}

// printSection prints a table after an empty line, unless it has no rows.
func printSection[T any](out *printer, columns []column[T], rows []T) error {
	if len(rows) == 0 {
		return nil
	}
	out.say("")
	return printTable(out, columns, rows)
}

func untestedText(k types.ClusterKind) string {
	var lines []string
	for _, role := range k.Roles {
		if role.Untested != "" {
			lines = append(lines, role.Name+": "+oneLine(role.Untested))
		}
	}
	return strings.Join(lines, "\n")
}
