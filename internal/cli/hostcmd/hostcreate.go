package hostcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
)

// HostFlags describe a host that is not registered. "host create" and "host check" share them.
type HostFlags struct {
	Spec                          types.HostCreateSpec
	Metadata                      metadataFlag
	Tags, isolation, PasswordFile string
	clouds                        cloudsFlags
	// Prefix starts the names of the flags.
	Prefix string
	// Brief limits the questions to required settings.
	Brief bool
}

const DriverUsage = "`DRIVER` of the hypervisor: lxd (also for Incus), libvirt (for KVM), vsphere, openstack, ec2, ironic or machine (default: as the address suggests, vsphere with a user name, or lxd)"

// driversOf names the drivers for hypervisors that people know by other names.
var driversOf = map[string]string{"aws": "ec2", "amazon": "ec2", "kvm": "libvirt", "qemu": "libvirt", "incus": "lxd", "esxi": "vsphere", "vcenter": "vsphere", "vmware": "vsphere"}

// addressHints say what the address of a host looks like, by driver.
var addressHints = map[string]string{
	"lxd":       ", such as 10.0.0.11:8443",
	"libvirt":   ", such as qemu+ssh://pleiad@10.0.0.11/system",
	"vsphere":   " (vCenter or ESXi)",
	"ironic":    " (the web server in front of Ironic)",
	"openstack": " (Keystone, such as cloud.example:5000)",
	"ec2":       ", such as ec2.eu-central-1.amazonaws.com",
	"machine":   ` (a name from "pleiad machine list")`,
}

// userPrompts name what a driver takes in place of a user name.
var userPrompts = map[string]string{"ec2": "ID of the access key", "openstack": "ID of the application credential"}

const trustTokenHint = `Let the host listen with "lxc config set core.https_address :8443", or the same with incus.
Create a trust token on the host with "lxc config trust add --name pleiad" or "incus config trust add pleiad".`

// CheckDriver refuses an unknown driver before the user is asked for a password.
func (h *HostFlags) CheckDriver(ctx context.Context, api *client.Client) error {
	if h.Spec.Driver == "" {
		return nil
	}
	info, err := api.System.Version(ctx)
	if err != nil || len(info.Drivers) == 0 {
		return err
	}
	if name, err := input.Keyword(h.Spec.Driver, info.Drivers...); err == nil {
		h.Spec.Driver = name
		return nil
	}
	unknown := types.Errorf(types.CodeInvalidEntity, "--%sdriver must be one of %s (was %q)", h.Prefix, strings.Join(info.Drivers, ", "), h.Spec.Driver)
	if name := strings.ToLower(h.Spec.Driver); slices.Contains(info.Drivers, cmp.Or(driversOf[name], name)) {
		return unknown.WithAction("use --%sdriver %s", h.Prefix, cmp.Or(driversOf[name], name))
	}
	return unknown
}

// Register starts to register the host in a deployment, by default the only one.
func (h *HostFlags) Register(ctx context.Context, s *kit.Session, api *client.Client, deployment string) (_ *types.Task, err error) {
	if h.Spec.AvailabilityZone, err = nouns.Zones.OptionalID(ctx, s, h.Spec.AvailabilityZone); err != nil {
		return nil, err
	}
	if deployment == "" {
		if deployment, err = nouns.ResolveDeployment(ctx, api, nil); err != nil {
			return nil, err
		}
	}
	return api.Hosts.Create(ctx, deployment, h.Spec)
}

func (h *HostFlags) add(s *kit.Session, c *cobra.Command) {
	spec := &h.Spec
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.StringVar(&spec.Name, "name", "", "`NAME` of the host in lists and messages (default: show its address)")
		f.StringVar(&spec.Driver, "driver", "", DriverUsage)
		f.StringVarP(&spec.Address, "address", "i", "", "`ADDRESS`: a name or IP address with an optional port, unix:PATH, or a URI")
		f.StringVarP(&spec.Username, "username", "u", "", "`USER` to log in as, if the hypervisor has users")
		f.StringVar(&h.PasswordFile, "password-file", "", "`FILE` with the password or trust token")
		h.Metadata.add(f, "`KEY=VALUE` settings of the driver, comma separated, or a JSON object")
		f.StringVarP(&spec.AvailabilityZone, "availability-zone", "z", "", "`ID|NAME` of the host's availability zone")
	})
	kit.FlagGroup(c, "More flags", func(f *pflag.FlagSet) {
		f.StringVar(&spec.Fingerprint, "fingerprint", "", "`SHA256` of the host's certificate or SSH key (default: ask if necessary)")
		f.StringVar(&h.isolation, "isolation", "", "`TYPE` of the host's VMs, if it offers both: container or vm")
		f.StringVarP(&h.Tags, "tag", "t", "", "usage `TAGS`, comma separated: CLOUD, MGMT or IMAGE (default CLOUD)")
		f.StringVarP(&spec.Password, "password", "p", "", "`PASSWORD` or trust token; --password-file is safer")
		h.clouds.add(f)
	})
	nouns.Zones.CompleteFlag(s, c, "availability-zone")
	kit.Must(c.RegisterFlagCompletionFunc("driver", kit.CompleteSupported(s, func(i *types.Info) []string { return i.Drivers })))
	kit.Must(c.RegisterFlagCompletionFunc("metadata", completeSettings(s)))
	kit.Must(c.RegisterFlagCompletionFunc(
		"isolation", cobra.FixedCompletions([]string{string(types.IsolationContainer), string(types.IsolationVM)}, cobra.ShellCompDirectiveNoFileComp),
	))
	kit.Must(c.RegisterFlagCompletionFunc(
		"tag", cobra.FixedCompletions([]string{types.UsageCloud, types.UsageMgmt, types.UsageImage}, cobra.ShellCompDirectiveNoFileComp),
	))
}

// readAddress moves the login and the driver that an address implies to the spec's fields. What
// remains has no password, and can be printed.
func readAddress(spec *types.HostCreateSpec) error {
	given, err := input.HostAddress(spec.Address)
	if err == nil {
		given, err = given.WithLogin(spec.Username, spec.Password)
	}
	if err != nil {
		return fmt.Errorf("the address %w", err)
	}
	spec.Address, spec.Username, spec.Password = given.Address, given.Username, given.Password
	if spec.Metadata["driver"] == "" {
		spec.Driver = cmp.Or(spec.Driver, given.Driver)
	}
	return nil
}

// Complete fills the spec from the flags, and asks for missing credentials.
func (h *HostFlags) Complete(p *kit.Prompter) (err error) {
	spec := &h.Spec
	spec.UsageTags = kit.SplitList(strings.ToUpper(cmp.Or(h.Tags, types.UsageCloud)))
	if spec.Metadata, err = h.Metadata.Parse(); err != nil {
		return err
	}
	h.clouds.addSettings(spec.Metadata)
	if h.isolation != "" {
		spec.Metadata["isolation"] = h.isolation
	}
	typed := spec.Password
	if err := readAddress(spec); err != nil {
		return kit.UsageError{Err: err}
	}
	if spec.Password != typed && h.PasswordFile != "" {
		return kit.Usagef("the address has a password; remove it, or omit --%spassword-file", h.Prefix)
	}
	if spec.Password != "" || spec.Driver == types.MachineDriver {
		return nil
	}
	// Sockets need no password, and the transports that URIs name use our key.
	needed := !strings.HasPrefix(spec.Address, "unix:") && (!strings.Contains(spec.Address, "://") || spec.Username != "")
	switch asking := needed && h.PasswordFile == "" && p.Attended(); {
	case asking && spec.Driver == "lxd":
		fmt.Fprintln(p.Out, trustTokenHint)
	case asking && spec.Driver != "" && h.clouds.file == "":
		prompt, isOptional := cmp.Or(userPrompts[spec.Driver], "User name"), userPrompts[spec.Driver] == ""
		if err := p.Ask(kit.Question{Prompt: prompt, Value: &spec.Username, Optional: isOptional}); err != nil {
			return err
		}
	}
	if h.PasswordFile != "" || needed && p.Interactive {
		prompt := hostSecretPrompt
		if spec.Username != "" {
			prompt = "Password of " + spec.Username
		}
		spec.Password, err = p.ReadSecret(h.PasswordFile, h.Prefix+"password-file", prompt)
	}
	return err
}

// check checks the host. If the server cannot verify the host's certificate, check asks the user
// to confirm it. It never offers to override a fingerprint that was expected.
func (h *HostFlags) check(ctx context.Context, p *kit.Prompter, api *client.Client) (types.HostReport, error) {
	report, err := api.Hosts.CheckNew(ctx, h.Spec)
	cause := types.AsError(err)
	seen := cause.Data["fingerprint"]
	if cause.Code != types.CodeHostCertificate || seen == "" || h.Spec.Fingerprint != "" || cause.Data["expected"] != "" || !p.Attended() {
		return report, err
	}
	const again = "Is this the host's fingerprint [y/n]? "
	yes, unanswered := p.YesNo(fmt.Sprintf("The server cannot verify the identity of %s.\nSHA-256: %s\n%s", h.Spec.Address, kit.OneLine(seen), again), again)
	if unanswered != nil || !yes {
		return report, err
	}
	h.Spec.Fingerprint = seen
	return api.Hosts.CheckNew(ctx, h.Spec)
}

// guide offers the host's choices one at a time, and then the zones. A user who gave --metadata
// is asked only for required settings.
func (h *HostFlags) guide(ctx context.Context, p *kit.Prompter, api *client.Client) error {
	askAll := len(h.Metadata) == 0 && !p.AssumeYes && !h.Brief
	asked := map[string]bool{}
	for changed := true; changed; {
		report, err := h.check(ctx, p, api)
		if err != nil {
			return err
		}
		changed = false
		for _, choice := range report.Choices {
			if asked[choice.Key] || !choice.Required && !askAll {
				continue
			}
			asked[choice.Key] = true
			value, err := p.Choose(choice)
			if err != nil {
				return err
			}
			if changed = value != ""; changed {
				h.Spec.Metadata[choice.Key] = value
				break // the remaining choices depend on this one
			}
		}
	}
	if !askAll || h.Spec.AvailabilityZone != "" {
		return nil
	}
	all, err := api.Zones.List(ctx)
	if err != nil {
		return err
	}
	choice := types.HostChoice{HostSetting: types.HostSetting{Key: "availability-zone", Help: "hosts that may fail together"}}
	for _, z := range all {
		choice.Values = append(choice.Values, z.Name)
	}
	h.Spec.AvailabilityZone, err = p.Choose(choice)
	return err
}

// askForDriver takes a driver's number or name, or the name of its hypervisor.
func askForDriver(p *kit.Prompter, drivers []string) (string, error) {
	titles := map[string]string{"lxd": " (LXD or Incus)", "libvirt": " (KVM)", "vsphere": " (vCenter or ESXi)", "ironic": " (physical machines)", "machine": " (your own machine)"}
	var offered []string
	for _, driver := range drivers {
		offered = append(offered, driver+titles[driver])
	}
	fmt.Fprintln(p.Out, "Type of hypervisor:")
	p.ListValues(offered)
	q := kit.Question{Prompt: "Number or name", Fallback: strconv.Itoa(1 + max(0, slices.Index(drivers, "lxd")))}
	for {
		answer, err := p.ReadLine(q.Text())
		if errors.Is(err, kit.ErrNoAnswer) {
			return "", nil
		} else if err != nil {
			return "", err
		}
		meant := cmp.Or(driversOf[strings.ToLower(answer)], answer, q.Fallback)
		if driver := kit.PickValues(types.HostChoice{Values: drivers}, meant); driver != "" {
			return driver, nil
		}
		p.RefuseChoice(answer, drivers)
	}
}

// Ask completes the spec of a host that will be registered.
func (h *HostFlags) Ask(ctx context.Context, p *kit.Prompter, api *client.Client) error {
	if err := h.CheckDriver(ctx, api); err != nil {
		return err
	}
	if h.Spec.Address == "" && h.Spec.Driver == "" && p.Attended() {
		info, err := api.System.Version(ctx)
		if err != nil {
			return err
		}
		if h.Spec.Driver, err = askForDriver(p, info.Drivers); err != nil {
			return err
		}
	}
	err := p.Ask(
		kit.Question{Flag: h.Prefix + "address", Prompt: "Host address" + addressHints[h.Spec.Driver], Value: &h.Spec.Address},
		kit.Question{Flag: "tag", Prompt: "Host usage tags (CLOUD, MGMT, IMAGE; comma separated)", Value: &h.Tags, Fallback: types.UsageCloud})
	if err != nil {
		return err
	}
	if err := h.Complete(p); err != nil || !p.Attended() {
		return err
	}
	return h.guide(ctx, p, api)
}

func hostCreate(s *kit.Session) *cobra.Command {
	var h HostFlags
	var deployment, tenant string
	c := &cobra.Command{
		Use: "create", Short: "Register a host", Args: kit.Args(0, 0),
		Long: `Register a host. On a terminal, the command asks you to confirm an unknown certificate and
offers the values that the host has for each setting. Scripts pass --fingerprint and --metadata.

The password, or the trust token that an LXD or Incus host issued, is read from
--password-file or asked for. --password works as in Photon, but other users of this
machine can see its value while the command runs.`,
		Example: `  pleiad host create --name rack1-a --address 10.0.0.11:8443 --password-file token
  pleiad host create --address https://vcenter.example/sdk -m datacenter=east,cluster=prod
  pleiad host create --driver libvirt --address qemu+ssh://pleiad@kvm1.example/system`,
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) (err error) {
			if h.Spec.TenantID, err = kit.Tenants.OptionalID(ctx, s, tenant); err != nil {
				return err
			}
			if err := h.clouds.apply(&h); err != nil {
				return err
			}
			if err := h.Ask(ctx, s.Prompt, api); err != nil {
				return err
			}
			task, err := h.Register(ctx, s, api, deployment)
			if err != nil {
				return err
			}
			return nouns.Hosts.Finish(ctx, s, task, cmp.Or(h.Spec.Name, h.Spec.Address))
		}),
	}
	h.add(s, c)
	addHostLabelFlag(c.Flags(), &h.Spec.Labels)
	AddOvercommitFlag(c.Flags(), &h.Spec.CPUOvercommit, "the installation's setting")
	c.Flags().StringVar(&tenant, "tenant", "", "`ID|NAME` of the tenant to dedicate the host to")
	c.Flags().StringVarP(&deployment, "deployment-id", "d", "", "`ID` of the deployment, of which there is only one")
	kit.Must(c.Flags().MarkHidden("deployment-id"))
	return c
}
