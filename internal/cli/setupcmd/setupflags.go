package setupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/tenantcmd"
	"github.com/pleiad/pleiad/internal/cli/wizard"
	"github.com/pleiad/pleiad/internal/model"
)

// setupFlags are the flags of "setup", and the content of the files that they name.
type setupFlags struct {
	loginChoice
	host hostcmd.HostFlags
	plan wizard.Plan

	linkFile, adminPasswordFile, kubeconfigFile string

	limits string
	addOns clustercmd.AddOnFlags
}

func (o *setupFlags) addFlags(s *kit.Session, c *cobra.Command) {
	kit.FlagGroup(c, "Administrator", func(f *pflag.FlagSet) {
		f.StringVar(&o.admin, "admin", "", "`NAME` of the first administrator, whom the command logs in as")
		f.StringVar(&o.adminPasswordFile, "admin-password-file", "", "`FILE` with the administrator's password")
		f.StringVar(&o.linkFile, "link-file", "", "`FILE` with the setup link, if this is not the server's machine")
		f.StringVar(&o.fingerprint, "fingerprint", "", "`SHA256` of the CA of the server in the link")
	})
	o.host.Prefix, o.host.Tags = "host-", types.UsageCloud
	kit.FlagGroup(c, "Host", func(f *pflag.FlagSet) {
		spec := &o.host.Spec
		f.StringVar(&spec.Driver, "host-driver", "", hostcmd.DriverUsage)
		f.StringVar(&spec.Address, "host-address", "", "`ADDRESS`: a name or IP address with an optional port, unix:PATH, or a URI")
		f.StringVar(&spec.Name, "host-name", "", "`NAME` of the host in lists and messages")
		f.StringVar(&spec.Username, "host-username", "", "`USER` to log in as, if the hypervisor has users")
		f.StringVar(&o.host.PasswordFile, "host-password-file", "", "`FILE` with the password or trust token")
		f.StringVar(&spec.Fingerprint, "host-fingerprint", "", "`SHA256` of the host's certificate or SSH key")
		f.StringArrayVar((*[]string)(&o.host.Metadata), "host-metadata", nil, "`KEY=VALUE` settings of the driver, comma separated")
		f.BoolVar(&o.plan.Trial, "trial", false, "run a trial node on the host before the cluster, as \"host check --trial\" does")
		hostcmd.AddOvercommitFlag(f, &spec.CPUOvercommit, "the installation's setting")
	})
	kit.Must(c.RegisterFlagCompletionFunc("host-driver", kit.CompleteSupported(s, func(i *types.Info) []string { return i.Drivers })))
	kit.FlagGroup(c, "Subnet", func(f *pflag.FlagSet) {
		f.StringVar(&o.plan.Subnet.Network, "network", "", "`NAME` of the host's network for the nodes (default: the best one)")
		f.StringVar(&o.plan.Subnet.CIDR, "cidr", "", "`CIDR` of that network (default: as the host knows it)")
		f.StringVar(&o.plan.Subnet.Range, "range", "", "`START-END` of the addresses that nothing but Pleiad's VMs uses")
		f.StringVar(&o.plan.Subnet.Gateway, "gateway", "", "`ADDRESS` of the gateway")
		f.StringVar(&o.plan.Subnet.DNS, "dns", "", "`ADDRESSES` of DNS servers, comma separated")
	})
	kit.FlagGroup(c, "Cluster", func(f *pflag.FlagSet) {
		f.StringVar(&o.plan.Image.Path, "image", "", "`FILE` of a node image; it decides the type of the cluster")
		f.StringVar(&o.plan.Tenant, "tenant", "", "`NAME` of the tenant (default "+wizard.DefaultTenant+")")
		f.StringVar(&o.plan.Project, "project", "", "`NAME` of the project (default "+wizard.DefaultProject+")")
		f.StringVar(&o.limits, "limits", "", "`LIMITS` of both as KEY VALUE UNIT, comma separated (default: the hosts' memory)")
		f.StringVar(&o.plan.Cluster, "cluster", "", "`NAME` of the cluster; empty for none (default "+wizard.DefaultCluster+")")
		f.IntVar(&o.plan.Workers, "worker-count", 1, "`NUMBER` of workers")
		f.StringSliceVar(&o.addOns.Names, "add-on", nil, "`NAMES` of add-ons, comma separated, or none (default: the image's default add-ons)")
		f.StringVar(&o.kubeconfigFile, "kubeconfig", "", "`FILE` to add the kubeconfig to (default: the one that kubectl uses)")
	})
}

// completePlan fills the fields of the plan that no flag sets directly.
func (o *setupFlags) completePlan(f *pflag.FlagSet) {
	o.plan.SkipCluster = f.Changed("cluster") && o.plan.Cluster == ""
	o.plan.AskWorkers = !f.Changed("worker-count")
	var spec types.ClusterCreateSpec
	o.addOns.Fill(&spec)
	o.plan.AddOns = spec.AddOns
}

// minPassword is the server's rule. Checking it early saves a script a partial setup.
const minPassword = 12

// readInput validates the flags and reads all files, which may need root. It then gives up root.
func (u *setup) readInput() (err error) {
	if err := u.validate(); err != nil {
		return err
	}
	if err := u.readFiles(); err != nil {
		return err
	}
	if u.setupMachine = findMachine(u.Session, u.dataDir); u.dataDir != "" && u.local == nil {
		return cmp.Or(u.noAccess, u.noServer)
	}
	if u.noAccess != nil {
		u.Log.Logger().Warn("cannot use this machine's server", "error", u.noAccess)
	}
	u.caller, err = u.BecomeCaller()
	return err
}

// validate checks and parses what needs neither a file nor the server.
func (o *setupFlags) validate() (err error) {
	for _, name := range [][2]string{{"--host-name", o.host.Spec.Name}, {"--tenant", o.plan.Tenant}, {"--project", o.plan.Project}, {"--cluster", o.plan.Cluster}} {
		if err := model.ValidateName(name[0], name[1]); name[1] != "" && err != nil {
			return kit.UsageError{Err: errors.New(model.AsError(err).Message)}
		}
	}
	switch {
	case o.plan.Workers < 0:
		return kit.Usagef("--worker-count must be 0 or more (was %d)", o.plan.Workers)
	case o.adminPasswordFile != "" && o.admin == "":
		return kit.Usagef("--admin-password-file needs --admin")
	}
	if o.fingerprint != "" {
		if o.fingerprint, err = pki.ParseFingerprint(o.fingerprint); err != nil {
			return kit.Usagef("--%w", err)
		}
	}
	if o.limits != "" {
		if o.plan.Limits, err = tenantcmd.ParseLines("limits", o.limits); err != nil {
			return err
		}
	}
	_, err = o.host.Metadata.Parse()
	return cmp.Or(err, model.ValidateCPUOvercommit(o.host.Spec.CPUOvercommit), o.plan.Subnet.Validate())
}

func (u *setup) readFiles() (err error) {
	var link string
	for _, secret := range []struct {
		flag, file string
		value      *string
	}{
		{"admin-password-file", u.adminPasswordFile, &u.adminPassword},
		{"host-password-file", u.host.PasswordFile, &u.host.Spec.Password},
		{"link-file", u.linkFile, &link},
	} {
		if secret.file == "" {
			continue
		}
		if *secret.value, err = u.Prompt.ReadSecret(secret.file, secret.flag, ""); err != nil {
			return err
		}
	}
	if u.adminPassword != "" && utf8.RuneCountInString(u.adminPassword) < minPassword {
		return kit.Usagef("--admin-password-file: the password must have at least %d characters", minPassword)
	}
	if link != "" {
		if u.link, err = parseSetupLink(link); err != nil {
			return fmt.Errorf("--link-file: %w", err)
		}
	}
	if u.plan.Image.Path == "" {
		return nil
	}
	if err := u.plan.Image.Open(); err != nil {
		return err
	}
	return u.plan.Image.CheckAddOns(u.addOns.Names)
}
