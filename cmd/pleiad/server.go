//go:build linux

package main

import (
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/ec2"
	"github.com/pleiad/pleiad/internal/hypervisor/ironic"
	"github.com/pleiad/pleiad/internal/hypervisor/libvirt"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/machine"
	"github.com/pleiad/pleiad/internal/hypervisor/openstack"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/server/manual"
	"github.com/pleiad/pleiad/kinds"
	"github.com/pleiad/pleiad/web"
)

func serverCommand() *cobra.Command {
	s := &serverSettings{}
	var check bool
	c := &cobra.Command{
		Use:   "server",
		Short: "Run a server",
		Long: `Run a server. Its data directory contains the store, the image files, the key that encrypts
the store (seal.key), and the administrator's token (admin.token). Keep a copy of the key in
another place than your backups.

A new server prints a one-time link that creates the first administrator.

Every flag except --config and --check is also a key in /etc/pleiad/server.yaml (data-dir: ...)
and a variable (PLEIAD_DATA_DIR). A flag wins over the variable, and the variable over the file.
SIGHUP reloads the identity providers and the certificates.`,
		Example: `  pleiad server --data-dir /var/lib/pleiad/server
  pleiad server --tls-cert pleiad.example.pem --tls-key pleiad.example.key
  pleiad server --etcd-endpoints https://etcd-1:2379,https://etcd-2:2379 --etcd-cacert ca.pem`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := fill(s.flags(), s.file); err != nil {
				return err
			}
			s.Logger = slog.New(slog.NewJSONHandler(cmd.ErrOrStderr(), &slog.HandlerOptions{Level: s.level.Level}))
			if !check {
				return runServer(cmd, s)
			}
			if err := server.Check(s.Options); err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), "The settings, identity providers and certificates are valid.")
			return nil
		},
	}
	configFlag(c, &s.file)
	c.Flags().BoolVar(&check, "check", false, "only check the settings, the identity providers and the certificates")
	c.Flags().AddFlagSet(s.flags())
	return c
}

func connectors() hypervisor.Connectors {
	return hypervisor.Connectors{
		"ironic": ironic.Connector{}, "libvirt": libvirt.Connector{}, "lxd": lxd.Connector{}, "vsphere": &vsphere.Connector{},
		"ec2": ec2.Connector{}, "openstack": openstack.Connector{}, model.MachineDriver: &machine.Connector{},
	}
}

func runServer(cmd *cobra.Command, s *serverSettings) error {
	// A SIGHUP that arrives during the start waits here, instead of ending the process.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	o := s.Options
	o.Page, o.Manual, o.Downloads = web.Files(), manual.New(web.Files()), s.downloadsDir()
	o.Kinds = kind.NewRegistry(kubernetes.Kind{}, kinds.Swarm())
	o.Connectors = connectors()
	o.Version, o.Commit = version.Number, version.Commit()
	o.Supervise = service{cmd.OutOrStdout(), o.Logger, hangups, s}.run
	o.Ready = func(address, fingerprint string) {
		fmt.Fprintf(cmd.OutOrStdout(), "serving on https://%s\nSHA-256 of its CA: %s\n", address, fingerprint)
		if s.readyFile != "" {
			if err := os.WriteFile(s.readyFile, []byte(fingerprint+"\n"), 0o600); err != nil {
				o.Logger.Error("cannot write the ready file", "error", err)
			}
		}
	}
	return server.Run(ctx, o)
}
