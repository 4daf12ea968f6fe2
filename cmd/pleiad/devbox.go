//go:build linux

package main

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/devbox"
	"github.com/pleiad/pleiad/internal/server"
)

func devboxCommand() *cobra.Command {
	o := devbox.Options{}
	var address string
	var keepFirewall bool
	var workers int
	up := &cobra.Command{
		Use:   "up [-- SERVER-FLAG ...]",
		Short: "Start a complete installation with a cluster",
		Long: `Start a complete installation on this machine: LXD daemons as hosts, a server, a tenant, a
project and a running cluster. The image decides the cluster's type. Existing parts are kept, so
another image and another name add a cluster to the same installation.

If the machine's firewall drops what it has not allowed, this adds a rule after your own, and prints
where. Nodes can then reach DNS, the server and other networks.

This needs root privileges. "make devbox" installs the required packages first.`,
		Example: `  pleiad devbox up --image dist/kubernetes-v1.37.1.tar
  pleiad devbox up --image dist/postgresql.tar --cluster postgresql
  pleiad devbox up --hosts 2 --cluster '' -- --log-level debug`,
		Args: func(cmd *cobra.Command, args []string) error {
			if n := cmd.ArgsLenAtDash(); n > 0 || n < 0 && len(args) > 0 {
				return fmt.Errorf("unexpected argument %q; flags of the server must follow --", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			o.ServerFlags = args
			if cmd.Flags().Changed("address") {
				if o.Address, err = netip.ParsePrefix(address); err != nil {
					return fmt.Errorf("--address: %w", err)
				}
			}
			if cmd.Flags().Changed("keep-firewall") {
				o.KeepFirewall = &keepFirewall
			}
			if cmd.Flags().Changed("workers") {
				o.Workers = &workers
			}
			if o.Image, err = filepath.Abs(o.Image); err != nil {
				return err
			}
			if o.Exe, err = os.Executable(); err != nil {
				return err
			}
			o.Out = cmd.OutOrStdout()
			return devbox.Up(cmd.Context(), o)
		},
	}
	f := up.Flags()
	f.StringVar(&o.Image, "image", "", "`FILE` of the node image")
	f.StringVar(&o.Cluster, "cluster", "demo", "`NAME` of the cluster to create; empty for none")
	f.IntVar(&workers, "workers", devbox.KubernetesWorkers, "`NUMBER` of workers; other types than Kubernetes have their own default")
	f.StringVar(&o.AddOns, "add-on", "", "`NAMES` of the cluster's add-ons, comma separated, or none (default: the image's default add-ons)")
	f.IntVar(&o.Hosts, "hosts", 1, "`NUMBER` of LXD daemons to run as hosts")
	f.IntVar(&o.Port, "port", server.DefaultPort, "`PORT` of the server; the LXD daemons use the next ones")
	f.StringVar(&o.Bridge, "bridge", "pleiad0", "`NAME` of the network bridge")
	f.StringVar(&address, "address", devbox.DefaultAddress.String(), "`ADDRESS` of the bridge, with its prefix length; beside Tailscale, a new devbox chooses another")
	f.BoolVar(&keepFirewall, "keep-firewall", false, "add no rule to the machine's firewall, now or later")
	down := &cobra.Command{
		Use:   "down",
		Short: "Remove the installation",
		Long:  "Remove the installation: containers, daemons, the bridge, firewall rules and files.",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return devbox.Down(cmd.Context(), o.Dir, cmd.OutOrStdout())
		},
	}
	env := &cobra.Command{
		Use:     "env",
		Short:   "Print shell commands that configure pleiad for the devbox",
		Args:    cobra.NoArgs,
		Example: `  eval "$(pleiad devbox env)"`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			exe, err := os.Executable()
			if err != nil {
				return err
			}
			text, err := devbox.Env(o.Dir, exe)
			if err != nil {
				return err
			}
			fmt.Fprint(cmd.OutOrStdout(), text)
			return nil
		},
	}
	c := &cobra.Command{
		Use: "devbox", Short: "Run a complete installation on this machine", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.PersistentFlags().StringVar(&o.Dir, "dir", devbox.DefaultDir, "`DIRECTORY` of the installation")
	c.AddCommand(up, down, env)
	return c
}
