//go:build linux

package main

import (
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/control/audit"
	"github.com/pleiad/pleiad/internal/control/backups"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/libvirt"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/kind/swarm"
	"github.com/pleiad/pleiad/internal/pki"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/web"
)

func serverCommand() *cobra.Command {
	o := server.Options{
		Page:       web.Files(),
		Kinds:      kind.NewRegistry(kubernetes.Kind{}, swarm.Kind{}),
		Connectors: hypervisor.Connectors{"libvirt": libvirt.Connector{}, "lxd": lxd.Connector{}, "vsphere": &vsphere.Connector{}},
	}
	var readyFile, level string
	c := &cobra.Command{
		Use:   "server",
		Short: "Run a server",
		Long: `Run a server. Its data directory contains the store, the image files, the key that encrypts
the store (seal.key), and the administrator's token (admin.token). Keep a copy of the key in
another place than your backups.`,
		Example: `  pleiad server --data-dir /var/lib/pleiad/server
  pleiad server --etcd-endpoints https://etcd-1:2379,https://etcd-2:2379 --etcd-cacert ca.pem`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var l slog.Level
			if err := l.UnmarshalText([]byte(level)); err != nil {
				return fmt.Errorf("--log-level: %w", err)
			}
			o.Logger = slog.New(slog.NewJSONHandler(os.Stderr, &slog.HandlerOptions{Level: l}))
			o.Version, o.Commit = cmd.Root().Version, commit
			o.Ready = func(address, fingerprint string) {
				fmt.Fprintf(cmd.OutOrStdout(), "serving on https://%s\nSHA-256 of its CA: %s\n", address, fingerprint)
				if readyFile != "" {
					if err := os.WriteFile(readyFile, []byte(fingerprint+"\n"), 0o600); err != nil {
						o.Logger.Error("cannot write the ready file", "error", err)
					}
				}
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			return server.Run(ctx, o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.DataDir, "data-dir", "/var/lib/pleiad/server", "`DIRECTORY` of the server's data")
	f.StringVar(&o.Listen, "listen", fmt.Sprintf(":%d", server.DefaultPort), "`ADDRESS` to serve HTTPS on")
	f.StringSliceVar(&o.Advertise, "advertise", nil, "`NAMES` and IP addresses that users and nodes use for this server, comma separated (default: those of the machine)")
	f.BoolVar(&o.AllowLocalContainers, "allow-local-containers", false, "let tenants' system containers run on this machine, where an escape would expose the server's keys")
	f.StringVar(&level, "log-level", "info", "`LEVEL` of the log: debug, info, warn or error")
	f.StringVar(&readyFile, "ready-file", "", "`FILE` to write the SHA-256 of the CA to once the server is ready")
	f.DurationVar(&o.CertificateValidity, "certificate-validity", pki.LeafValidity, "`LIFETIME` of cluster certificates; they are renewed after two thirds of it")
	f.StringVar(&o.SealKey, "seal-key", "", "`FILE` with the key that encrypts the store, the same for all servers of an etcd (default: seal.key in the data directory)")
	f.StringVar(&o.IdentityProviders, "identity-providers", "", "YAML `FILE` with OpenID Connect and LDAP providers; see docs/security.md")
	f.StringVar(&o.AuditLog, "audit-log", "", "`FILE` to append audit entries to as JSON lines, or syslog[:SOCKET]")
	f.Uint32Var(&o.BackupLimitGB, "backup-limit", backups.DefaultLimit>>30, "total size of each project's cluster backups in `GB`")
	f.DurationVar(&o.AuditRetention, "audit-retention", audit.DefaultRetention, "`DURATION` for which the store keeps audit entries")
	f.Uint32Var(&o.AuditMaxEntries, "audit-max-entries", audit.DefaultMaxEntries, "`NUMBER` of audit entries beyond which the store drops some early")
	etcdFlags(f, &o)
	return c
}

// etcdFlags adds the flags for an external etcd.
func etcdFlags(f *pflag.FlagSet, o *server.Options) {
	f.StringSliceVar(&o.EtcdEndpoints, "etcd-endpoints", nil, "`URLS` of an external etcd, comma separated (default: an embedded etcd)")
	f.StringVar(&o.EtcdCA, "etcd-cacert", "", "`FILE` with the CA certificate of the external etcd")
	f.StringVar(&o.EtcdCert, "etcd-cert", "", "`FILE` with the client certificate for the external etcd")
	f.StringVar(&o.EtcdKey, "etcd-key", "", "`FILE` with the key of the client certificate")
}
