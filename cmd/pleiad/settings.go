//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/audit"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/docker/imagecache"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/server/localserver"
	"github.com/pleiad/pleiad/internal/server/settings"
	"github.com/pleiad/pleiad/internal/store"
)

// serverSettings are the values of the server's flags, variables and file.
type serverSettings struct {
	server.Options
	level     logLevel
	readyFile string

	file string
	set  *pflag.FlagSet
}

// reloadable are the settings that SIGHUP applies.
var reloadable = []string{"identity-providers", "tls-cert", "tls-key", "etcd-cert", "etcd-key"}

// flags returns the definition of all settings.
func (s *serverSettings) flags() *pflag.FlagSet {
	if s.set != nil {
		return s.set
	}
	f, o := pflag.NewFlagSet("server", pflag.ContinueOnError), &s.Options
	f.StringVar(&o.DataDir, "data-dir", localserver.DefaultDataDir, "`DIRECTORY` of the server's data")
	f.StringVar(&o.Listen, "listen", fmt.Sprintf(":%d", server.DefaultPort), "`ADDRESS` to serve HTTPS on")
	f.StringSliceVar(&o.Advertise, "advertise", nil, "`NAMES` and IP addresses that users and nodes use for this server, comma separated (default: those of the machine)")
	f.StringVar(&o.TLSCert, "tls-cert", "", "PEM `FILE` with a company's certificate and its chain, for people who use one of its host names")
	f.StringVar(&o.TLSKey, "tls-key", "", "PEM `FILE` with the key of the company's certificate")
	f.StringVar(&o.TLSListen, "tls-listen", "", "second `ADDRESS` to serve HTTPS on; the company's certificate is then used only there")
	f.BoolVar(&o.AllowLocalContainers, "allow-local-containers", false, "let tenants' system containers run on this machine, where an escape would expose the server's keys")
	f.Var(&s.level, "log-level", "`LEVEL` of the log: debug, info, warn or error")
	f.StringVar(&s.readyFile, "ready-file", "", "`FILE` to write the SHA-256 of the CA to once the server is ready")
	f.DurationVar(&o.CertificateValidity, "certificate-validity", pki.LeafValidity, "`LIFETIME` of cluster certificates; they are renewed after two thirds of it")
	f.StringVar(&o.SealKey, "seal-key", "", "`FILE` with the key that encrypts the store, the same for all servers of an etcd (default: seal.key in the data directory)")
	f.StringVar(&o.IdentityProviders, "identity-providers", "", "YAML `FILE` with OpenID Connect and LDAP providers; see /manual/operate/sign-in#single-sign-on on the server")
	f.Var((*auditLog)(&o.AuditLog), "audit-log", "`DESTINATION` of audit entries as JSON lines: a file to append to, or syslog[:SOCKET]")
	f.Uint32Var(&o.BackupLimitGB, "backup-limit", backups.DefaultLimit>>30, "total size of each project's cluster backups on the servers in `GB`")
	f.Uint32Var(&o.ContainerImageLimitGB, "container-image-limit", imagecache.DefaultLimit>>30, "total size of each project's container images on this server in `GB`")
	f.DurationVar(&o.AuditRetention, "audit-retention", audit.DefaultRetention, "`DURATION` for which the store keeps audit entries")
	f.Uint32Var(&o.AuditMaxEntries, "audit-max-entries", audit.DefaultMaxEntries, "`NUMBER` of audit entries beyond which the store drops some early")
	f.StringVar(&o.Downloads, "downloads", "", "`DIRECTORY` with the command line for users to download (default: ../share/pleiad/downloads, seen from this program)")
	f.Uint32Var(&o.StoreQuotaGB, "store-quota", store.DefaultQuota>>30, "size in `GB` at which the embedded etcd refuses changes")
	etcdFlags(f, o)
	f.StringVar((*string)(&o.EtcdMaintenance), "etcd-maintenance", string(store.MaintenanceAuto), "`WHEN` to compact and defragment the external etcd: on, off, or auto for as long as it has no keys of other programs")
	flagvalue.Define(f, "listen", "listen")
	flagvalue.Define(f, "tls-listen", "listen")
	flagvalue.Define(f, "advertise", "host")
	flagvalue.Define(f, "etcd-maintenance", "keyword auto|on|off")
	s.set = f
	return f
}

// etcdFlags adds the flags for an external etcd.
func etcdFlags(f *pflag.FlagSet, o *server.Options) {
	f.StringSliceVar(&o.EtcdEndpoints, "etcd-endpoints", nil, "`URLS` of an external etcd, comma separated (default: an embedded etcd)")
	f.StringVar(&o.EtcdCA, "etcd-cacert", "", "`FILE` with the CA certificate of the external etcd")
	f.StringVar(&o.EtcdCert, "etcd-cert", "", "`FILE` with the client certificate for the external etcd")
	f.StringVar(&o.EtcdKey, "etcd-key", "", "`FILE` with the key of the client certificate")
}

func configFlag(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "config", "", "YAML `FILE` with the server's settings (default: $"+settings.FileVariable+", or "+settings.DefaultFile+" if it exists)")
}

// fill gives flags that the command line has not set their values from the environment and the file.
func fill(flags *pflag.FlagSet, file string) error {
	sources, err := settings.Read(file, os.Getenv)
	if err != nil {
		return err
	}
	return errors.Join(sources.Validate(new(serverSettings).flags()), sources.Apply(flags))
}

// useSettings makes a command take the flags that it shares with the server from the server's settings.
func useSettings(c *cobra.Command) {
	var file string
	configFlag(c, &file)
	c.PreRunE = func(*cobra.Command, []string) error {
		shared := pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)
		new(serverSettings).flags().VisitAll(func(setting *pflag.Flag) {
			if f := c.Flags().Lookup(setting.Name); f != nil {
				shared.AddFlag(f)
			}
		})
		return fill(shared, file)
	}
}

// reread returns the settings with the current content of the file, and the changes that a reload cannot apply.
func (s *serverSettings) reread() (fresh *serverSettings, needRestart []string, err error) {
	fresh = &serverSettings{}
	s.flags().VisitAll(func(old *pflag.Flag) {
		if f := fresh.flags().Lookup(old.Name); old.Changed && slices.Contains(reloadable, f.Name) {
			err = errors.Join(err, fresh.flags().Set(f.Name, old.Value.String()))
		}
	})
	if err := errors.Join(err, fill(fresh.flags(), s.file)); err != nil {
		return nil, nil, err
	}
	s.flags().VisitAll(func(old *pflag.Flag) {
		differs := fresh.flags().Lookup(old.Name).Value.String() != old.Value.String()
		if differs && !old.Changed && !slices.Contains(reloadable, old.Name) {
			needRestart = append(needRestart, old.Name)
		}
	})
	fresh.TLSListen = s.TLSListen // the certificate must suit the listeners that are open
	return fresh, needRestart, nil
}

// downloadsDir returns the directory of the downloads. Packages and archives have it in the same
// place relative to the program.
func (s *serverSettings) downloadsDir() string {
	program, err := os.Executable()
	if err != nil {
		return s.Downloads
	}
	return cmp.Or(s.Downloads, filepath.Join(filepath.Dir(program), "..", "share", "pleiad", "downloads"))
}

// logLevel is the value of --log-level.
type logLevel struct{ slog.Level }

func (l *logLevel) Set(text string) error {
	if l.UnmarshalText([]byte(text)) != nil {
		return fmt.Errorf("must be debug, info, warn or error (was %q)", model.Clip(text))
	}
	return nil
}

func (l *logLevel) String() string { return strings.ToLower(l.Level.String()) }
func (l *logLevel) Type() string   { return "string" }

// auditLog is the value of --audit-log.
type auditLog string

// Resolve implements settings.Resolver.
func (*auditLog) Resolve(dir, text string) (string, error) {
	const syslog = "syslog"
	switch scheme, socket, _ := strings.Cut(strings.TrimSpace(text), ":"); {
	case !strings.EqualFold(scheme, syslog):
		return userfile.Path(dir, text)
	case socket == "":
		return syslog, nil
	default:
		socket, err := userfile.Path(dir, socket)
		return syslog + ":" + socket, err
	}
}

func (a *auditLog) Set(text string) error {
	destination, err := a.Resolve("", text)
	*a = auditLog(destination)
	return err
}

func (a *auditLog) String() string { return string(*a) }
func (a *auditLog) Type() string   { return "string" }
