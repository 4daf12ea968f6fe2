package systemcmd

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

func init() {
	kit.Register(kit.ForOperators, systemCommand)
	kit.Register(kit.ForOperators, infrastructureCommand)
	kit.Register(kit.ForEveryone, versionCommand)
}

func systemCommand(s *kit.Session) *cobra.Command {
	status := &cobra.Command{
		Use: "status", Short: "Show the health of the system, and what its setup still needs", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			status, err := api.System.Status(ctx)
			if err != nil {
				return err
			}
			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(status)
			}
			s.Out.Say("Overall status: %s\n", status.Status)
			if s.Out.Format == kit.FormatBare {
				if err := kit.PrintRow(s.Out.W, []kit.Column[types.SystemStatus]{
					{"Status", func(v types.SystemStatus) string { return v.Status }},
				}, *status); err != nil {
					return err
				}
			}
			defer s.SayMissing(ctx, api)
			return kit.PrintList(s.Out, []kit.Column[types.ComponentStatus]{
				{"Component", func(c types.ComponentStatus) string {
					if c.Component == "photon-controller" && s.Out.Format == kit.FormatTable { // the name that Photon's clients expect
						return "server"
					}
					return c.Component
				}},
				{"Status", func(c types.ComponentStatus) string { return c.Status }},
				{"Message", func(c types.ComponentStatus) string { return c.Message }},
			}, status.Components, nil)
		}),
	}
	// Later versions of Photon also offer the deployment commands here.
	return kit.GroupCommand("system", "Show the health and the settings of the system", append(hidden(append(deploymentSettings(s), deploymentVMs(s),
		clusterTypeCommand(s, "system", "enable-service-type", "Enable a cluster type", client.Deployments.EnableClusterType),
		clusterTypeCommand(s, "system", "disable-service-type", "Disable a cluster type", client.Deployments.DisableClusterType))...),
		status, systemInfo(s), hostcmd.SystemAddHosts(s))...)
}

// hidden hides commands that exist under another name as well.
func hidden(commands ...*cobra.Command) []*cobra.Command {
	for _, c := range commands {
		c.Hidden = true
	}
	return commands
}

func systemInfo(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "info", Short: "Show the settings and the version of the system", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			info, err := api.System.Info(ctx)
			if err != nil {
				return err
			}
			return kit.PrintObject(s.Out, []kit.Column[types.SystemInfo]{
				{"State", func(i types.SystemInfo) string { return string(i.State) }},
				{"Image datastores", func(i types.SystemInfo) string { return strings.Join(i.ImageDatastores, ",") }},
				{"Auth enabled", func(i types.SystemInfo) string { return strconv.FormatBool(i.Auth.Enabled) }},
				{"Cluster types", func(i types.SystemInfo) string {
					types := make([]string, len(i.ServiceConfigurations))
					for n, c := range i.ServiceConfigurations {
						types[n] = string(c.Type) + " " + c.ImageID
					}
					return strings.Join(types, "\n")
				}},
				{"Version", func(i types.SystemInfo) string { return i.FullVersion }},
				{"Network type", func(i types.SystemInfo) string { return i.NetworkType }},
			}, *info)
		}),
	}
}

// infrastructureCommand returns the deployment commands under the name used by later versions
// of Photon.
func infrastructureCommand(s *kit.Session) *cobra.Command {
	c := kit.GroupCommand("infrastructure", "Manage all hosts and datastores", deploymentHosts(s), deploymentDatastores(s), syncHosts(s))
	c.Hidden = true
	return c
}

func versionCommand(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the version of this program", Args: kit.Args(0, 0),
		RunE: func(*cobra.Command, []string) error {
			type version struct {
				Version string `json:"version"`
			}
			return kit.PrintObject(s.Out, []kit.Column[version]{
				{"Version", func(v version) string { return v.Version }},
			}, version{s.Env.Version})
		},
	}
}
