package cli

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
	"github.com/pleiad/pleiad/internal/input"
)

// hostFlags describe a host that is not registered. "host create" and "host check" share them.
type hostFlags struct {
	spec                          types.HostCreateSpec
	metadata                      metadataFlag
	tags, isolation, passwordFile string
	clouds                        cloudsFlags
	// prefix starts the names of the flags.
	prefix string
	// brief limits the questions to required settings.
	brief bool
}

const driverUsage = "`DRIVER` of the hypervisor: lxd (also for Incus), libvirt (for KVM), vsphere, openstack, ec2, ironic or machine (default: as the address suggests, vsphere with a user name, or lxd)"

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

// checkDriver refuses an unknown driver before the user is asked for a password.
func (h *hostFlags) checkDriver(ctx context.Context, api *client.Client) error {
	if h.spec.Driver == "" {
		return nil
	}
	info, err := api.System.Version(ctx)
	if err != nil || len(info.Drivers) == 0 {
		return err
	}
	if name, err := input.Keyword(h.spec.Driver, info.Drivers...); err == nil {
		h.spec.Driver = name
		return nil
	}
	unknown := types.Errorf(types.CodeInvalidEntity, "--%sdriver must be one of %s (was %q)", h.prefix, strings.Join(info.Drivers, ", "), h.spec.Driver)
	if name := strings.ToLower(h.spec.Driver); slices.Contains(info.Drivers, cmp.Or(driversOf[name], name)) {
		return unknown.WithAction("use --%sdriver %s", h.prefix, cmp.Or(driversOf[name], name))
	}
	return unknown
}

// register starts to register the host in a deployment, by default the only one.
func (h *hostFlags) register(ctx context.Context, s *session, api *client.Client, deployment string) (_ *types.Task, err error) {
	if h.spec.AvailabilityZone, err = zones.optionalID(ctx, s, h.spec.AvailabilityZone); err != nil {
		return nil, err
	}
	if deployment == "" {
		if deployment, err = resolveDeployment(ctx, api, nil); err != nil {
			return nil, err
		}
	}
	return api.Hosts.Create(ctx, deployment, h.spec)
}

func (h *hostFlags) add(s *session, c *cobra.Command) {
	spec := &h.spec
	flagGroup(c, ownFlags, func(f *pflag.FlagSet) {
		f.StringVar(&spec.Name, "name", "", "`NAME` of the host in lists and messages (default: show its address)")
		f.StringVar(&spec.Driver, "driver", "", driverUsage)
		f.StringVarP(&spec.Address, "address", "i", "", "`ADDRESS`: a name or IP address with an optional port, unix:PATH, or a URI")
		f.StringVarP(&spec.Username, "username", "u", "", "`USER` to log in as, if the hypervisor has users")
		f.StringVar(&h.passwordFile, "password-file", "", "`FILE` with the password or trust token")
		h.metadata.add(f, "`KEY=VALUE` settings of the driver, comma separated, or a JSON object")
		f.StringVarP(&spec.AvailabilityZone, "availability-zone", "z", "", "`ID|NAME` of the host's availability zone")
	})
	flagGroup(c, "More flags", func(f *pflag.FlagSet) {
		f.StringVar(&spec.Fingerprint, "fingerprint", "", "`SHA256` of the host's certificate or SSH key (default: ask if necessary)")
		f.StringVar(&h.isolation, "isolation", "", "`TYPE` of the host's VMs, if it offers both: container or vm")
		f.StringVarP(&h.tags, "tag", "t", "", "usage `TAGS`, comma separated: CLOUD, MGMT or IMAGE (default CLOUD)")
		f.StringVarP(&spec.Password, "password", "p", "", "`PASSWORD` or trust token; --password-file is safer")
		h.clouds.add(f)
	})
	zones.completeFlag(s, c, "availability-zone")
	must(c.RegisterFlagCompletionFunc("driver", completeSupported(s, func(i *types.Info) []string { return i.Drivers })))
	must(c.RegisterFlagCompletionFunc("metadata", completeSettings(s)))
	must(c.RegisterFlagCompletionFunc("isolation", cobra.FixedCompletions([]string{string(types.IsolationContainer), string(types.IsolationVM)}, cobra.ShellCompDirectiveNoFileComp)))
	must(c.RegisterFlagCompletionFunc("tag", cobra.FixedCompletions([]string{types.UsageCloud, types.UsageMgmt, types.UsageImage}, cobra.ShellCompDirectiveNoFileComp)))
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

// complete fills the spec from the flags, and asks for missing credentials.
func (h *hostFlags) complete(p *prompter) (err error) {
	spec := &h.spec
	spec.UsageTags = splitList(strings.ToUpper(cmp.Or(h.tags, types.UsageCloud)))
	if spec.Metadata, err = h.metadata.parse(); err != nil {
		return err
	}
	h.clouds.addSettings(spec.Metadata)
	if h.isolation != "" {
		spec.Metadata["isolation"] = h.isolation
	}
	typed := spec.Password
	if err := readAddress(spec); err != nil {
		return usageError{Err: err}
	}
	if spec.Password != typed && h.passwordFile != "" {
		return usagef("the address has a password; remove it, or omit --%spassword-file", h.prefix)
	}
	if spec.Password != "" || spec.Driver == types.MachineDriver {
		return nil
	}
	// Sockets need no password, and the transports that URIs name use our key.
	needed := !strings.HasPrefix(spec.Address, "unix:") && (!strings.Contains(spec.Address, "://") || spec.Username != "")
	switch asking := needed && h.passwordFile == "" && p.attended(); {
	case asking && spec.Driver == "lxd":
		fmt.Fprintln(p.out, trustTokenHint)
	case asking && spec.Driver != "" && h.clouds.file == "":
		if err := p.ask(question{prompt: cmp.Or(userPrompts[spec.Driver], "User name"), value: &spec.Username, optional: userPrompts[spec.Driver] == ""}); err != nil {
			return err
		}
	}
	if h.passwordFile != "" || needed && p.interactive {
		prompt := hostSecretPrompt
		if spec.Username != "" {
			prompt = "Password of " + spec.Username
		}
		spec.Password, err = p.readSecret(h.passwordFile, h.prefix+"password-file", prompt)
	}
	return err
}

// check checks the host. If the server cannot verify the host's certificate, check asks the user
// to confirm it. It never offers to override a fingerprint that was expected.
func (h *hostFlags) check(ctx context.Context, p *prompter, api *client.Client) (types.HostReport, error) {
	report, err := api.Hosts.CheckNew(ctx, h.spec)
	cause := types.AsError(err)
	seen := cause.Data["fingerprint"]
	if cause.Code != types.CodeHostCertificate || seen == "" || h.spec.Fingerprint != "" || cause.Data["expected"] != "" || !p.attended() {
		return report, err
	}
	const again = "Is this the host's fingerprint [y/n]? "
	yes, unanswered := p.yesNo(fmt.Sprintf("The server cannot verify the identity of %s.\nSHA-256: %s\n%s", h.spec.Address, oneLine(seen), again), again)
	if unanswered != nil || !yes {
		return report, err
	}
	h.spec.Fingerprint = seen
	return api.Hosts.CheckNew(ctx, h.spec)
}

// guide offers the host's choices one at a time, and then the zones. A user who gave --metadata
// is asked only for required settings.
func (h *hostFlags) guide(ctx context.Context, p *prompter, api *client.Client) error {
	askAll := len(h.metadata) == 0 && !p.assumeYes && !h.brief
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
			value, err := p.choose(choice)
			if err != nil {
				return err
			}
			if changed = value != ""; changed {
				h.spec.Metadata[choice.Key] = value
				break // the remaining choices depend on this one
			}
		}
	}
	if !askAll || h.spec.AvailabilityZone != "" {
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
	h.spec.AvailabilityZone, err = p.choose(choice)
	return err
}

// askForDriver takes a driver's number or name, or the name of its hypervisor.
func askForDriver(p *prompter, drivers []string) (string, error) {
	titles := map[string]string{"lxd": " (LXD or Incus)", "libvirt": " (KVM)", "vsphere": " (vCenter or ESXi)", "ironic": " (physical machines)", "machine": " (your own machine)"}
	var offered []string
	for _, driver := range drivers {
		offered = append(offered, driver+titles[driver])
	}
	fmt.Fprintln(p.out, "Type of hypervisor:")
	p.listValues(offered)
	q := question{prompt: "Number or name", fallback: strconv.Itoa(1 + max(0, slices.Index(drivers, "lxd")))}
	for {
		answer, err := p.readLine(q.text())
		if errors.Is(err, errNoAnswer) {
			return "", nil
		} else if err != nil {
			return "", err
		}
		if driver := pickValues(types.HostChoice{Values: drivers}, cmp.Or(driversOf[strings.ToLower(answer)], answer, q.fallback)); driver != "" {
			return driver, nil
		}
		p.refuseChoice(answer, drivers)
	}
}

// ask completes the spec of a host that will be registered.
func (h *hostFlags) ask(ctx context.Context, p *prompter, api *client.Client) error {
	if err := h.checkDriver(ctx, api); err != nil {
		return err
	}
	if h.spec.Address == "" && h.spec.Driver == "" && p.attended() {
		info, err := api.System.Version(ctx)
		if err != nil {
			return err
		}
		if h.spec.Driver, err = askForDriver(p, info.Drivers); err != nil {
			return err
		}
	}
	err := p.ask(
		question{flag: h.prefix + "address", prompt: "Host address" + addressHints[h.spec.Driver], value: &h.spec.Address},
		question{flag: "tag", prompt: "Host usage tags (CLOUD, MGMT, IMAGE; comma separated)", value: &h.tags, fallback: types.UsageCloud})
	if err != nil {
		return err
	}
	if err := h.complete(p); err != nil || !p.attended() {
		return err
	}
	return h.guide(ctx, p, api)
}

func hostCreate(s *session) *cobra.Command {
	var h hostFlags
	var deployment, tenant string
	c := &cobra.Command{
		Use: "create", Short: "Register a host", Args: args(0, 0),
		Long: `Register a host. On a terminal, the command asks you to confirm an unknown certificate and
offers the values that the host has for each setting. Scripts pass --fingerprint and --metadata.

The password, or the trust token that an LXD or Incus host issued, is read from
--password-file or asked for. --password works as in Photon, but other users of this
machine can see its value while the command runs.`,
		Example: `  pleiad host create --name rack1-a --address 10.0.0.11:8443 --password-file token
  pleiad host create --address https://vcenter.example/sdk -m datacenter=east,cluster=prod
  pleiad host create --driver libvirt --address qemu+ssh://pleiad@kvm1.example/system`,
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) (err error) {
			if h.spec.TenantID, err = tenants.optionalID(ctx, s, tenant); err != nil {
				return err
			}
			if err := h.clouds.apply(&h); err != nil {
				return err
			}
			if err := h.ask(ctx, s.prompt, api); err != nil {
				return err
			}
			task, err := h.register(ctx, s, api, deployment)
			if err != nil {
				return err
			}
			return hosts.finish(ctx, s, task, cmp.Or(h.spec.Name, h.spec.Address))
		}),
	}
	h.add(s, c)
	addHostLabelFlag(c.Flags(), &h.spec.Labels)
	addOvercommitFlag(c.Flags(), &h.spec.CPUOvercommit, "the installation's setting")
	c.Flags().StringVar(&tenant, "tenant", "", "`ID|NAME` of the tenant to dedicate the host to")
	c.Flags().StringVarP(&deployment, "deployment-id", "d", "", "`ID` of the deployment, of which there is only one")
	must(c.Flags().MarkHidden("deployment-id"))
	return c
}
