package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
)

var hosts = resource[types.Host, client.Hosts]{
	noun: "host", short: "Manage the hypervisors that VMs run on", example: "rack1-a",
	client:     func(c *client.Client) client.Hosts { return c.Hosts },
	ref:        func(h types.Host) ref { return ref{h.ID, h.Title()} },
	otherNames: func(h types.Host) []string { return []string{h.Address} },
	name:       &column[types.Host]{"Name", func(h types.Host) string { return h.Name }},
	verdict:    verdict[types.Host]{func(h types.Host) *types.Health { return h.Health }, "run 'pleiad host show %s'"},
	columns: []column[types.Host]{
		{"ID", func(h types.Host) string { return h.ID }},
		{"State", func(h types.Host) string { return string(h.State) }},
		{"IP", func(h types.Host) string { return h.Address }},
		{"Tags", func(h types.Host) string { return strings.Join(h.UsageTags, ",") }},
	},
	details: []column[types.Host]{
		{"ID", func(h types.Host) string { return h.ID }},
		{"Username", func(h types.Host) string { return h.Username }},
		{"IP", func(h types.Host) string { return h.Address }},
		{"Tags", func(h types.Host) string { return strings.Join(h.UsageTags, ",") }},
		{"State", func(h types.Host) string { return string(h.State) }},
		{"Metadata", func(h types.Host) string { return pairsText(h.Metadata) }},
		{"Availability zone", func(h types.Host) string { return h.AvailabilityZone }},
		{"Version", func(h types.Host) string { return h.EsxVersion }},
		{"Driver", func(h types.Host) string { return h.Driver }},
		{"Certificate", func(h types.Host) string { return h.Fingerprint }},
		{"CPUs", func(h types.Host) string {
			return strconv.FormatFloat(float64(h.Facts.Capacity.MilliCPU)/1000, 'f', -1, 64)
		}},
		{"Memory", func(h types.Host) string { return bytesText(h.Facts.Capacity.Memory) }},
		{"Disk", func(h types.Host) string { return bytesText(h.Facts.Capacity.Disk) }},
		{"Networks", func(h types.Host) string { return strings.Join(h.Facts.Networks, ",") }},
		{"Conditions", func(h types.Host) string { return conditionsText(h.Conditions) }},
		{"New certificate", func(h types.Host) string {
			if h.PresentedFingerprint == "" {
				return ""
			}
			return fmt.Sprintf("%s\nverify it, then run: pleiad host update %s --fingerprint %[1]s", h.PresentedFingerprint, cmp.Or(h.Name, h.ID))
		}},
		{"Datastores", func(h types.Host) string {
			var lines []string
			for _, d := range h.Facts.Datastores {
				lines = append(lines, fmt.Sprintf("%s (%s of %s free)", d.Name, bytesText(d.Free), bytesText(d.Capacity)))
			}
			return strings.Join(lines, "\n")
		}},
		{"Isolation", func(h types.Host) string { return string(h.Facts.Isolation) }},
		{"Machines", func(h types.Host) string {
			switch {
			case h.Facts.Machines == 0, h.Facts.CapacityIsQuota: // a cloud does not report the number
				return ""
			case h.Facts.RestartsVMs:
				return fmt.Sprintf("%d, with automatic restart of VMs", h.Facts.Machines)
			}
			return strconv.Itoa(h.Facts.Machines)
		}},
		{"Notes", func(h types.Host) string { return strings.Join(h.Facts.Notes, "\n") }},
		{"Dedicated to", func(h types.Host) string { return h.TenantID }},
	},
	forPeople: append([]column[types.Host]{{"CPU overcommit", func(h types.Host) string {
		if len(h.Facts.Sizes) > 0 || h.Facts.CapacityIsQuota {
			return ""
		}
		return overcommitText(h.CPUOvercommit, h.EffectiveCPUOvercommit, "the installation's setting")
	}},
		{"Labels", func(h types.Host) string { return pairsText(h.Labels) }},
		{"Used by", func(h types.Host) string { return h.UsedBy }},
	}, hostLimitColumns...),
	people: hostListing,
	list:   all(client.Hosts.All),
	get:    client.Hosts.Get,
	remove: client.Hosts.Delete,
	tasks:  client.Hosts.Tasks,
}

func init() { register(forOperators, hostCommand) }

func hostCommand(s *session) *cobra.Command {
	return hosts.command(s, hostCreate(s), hostCheck(s), hostCredentials(s), hostUpdate(s), hostZone(s), vmsOf(s, hosts, client.Hosts.VMs), hostEvacuate(s), hostRelease(s),
		hosts.action(s, "exit-maintenance", "End the maintenance of a host", client.Hosts.ExitMaintenance),
		hosts.action(s, "suspend", "Stop placing VMs on a host", client.Hosts.Suspend),
		hosts.action(s, "resume", "Resume placing VMs on a host", client.Hosts.Resume),
		hosts.action(s, "provision", "Refresh the state of a host", client.Hosts.Provision))
}

func hostEvacuate(s *session) *cobra.Command {
	var noWait bool
	c := hosts.objectCommand(s, "enter-maintenance", "Evacuate a host", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := hosts.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		action := "evacuate host " + found.String() + ", restart its standalone VMs elsewhere, and delete the data that is stored only on its cluster nodes"
		task, err := destructive{action, func(api *client.Client) (*types.Task, error) {
			return api.Hosts.EnterMaintenance(ctx, found.ID)
		}}.after(ctx, s, api, s.prompt.confirm)
		if err != nil {
			return err
		}
		if noWait {
			return leaveRunning(s, task, "Evacuating host "+found.Name)
		}
		return s.tasks.finish(ctx, task, found.Name)
	})
	c.Long = `Evacuate a host and wait until it is empty. Its cluster nodes are drained and replaced
on other hosts, one by one. Each VM that belongs to no cluster is shut down, copied to another
host with its disks, and started there. Other hosts take over its detached disks on shared
datastores. Other detached disks stay until they are deleted, or attached to a VM.`
	noWaitFlag(c, &noWait)
	return c
}

// hostZone returns the command that adds a host without an availability zone to one.
func hostZone(s *session) *cobra.Command {
	c := hosts.objectCommand(s, "set-availability-zone", "Add a host to an availability zone", func(ctx context.Context, api *client.Client, args []string) error {
		zone, err := zones.resolve(ctx, s, args[1])
		if err != nil {
			return err
		}
		return hosts.change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return api.Hosts.SetZone(ctx, id, types.HostSetAvailabilityZoneOperation{AvailabilityZoneID: zone.ID})
		})
	})
	c.Use, c.Args = "set-availability-zone ID|NAME ZONE", args(2, 2)
	c.Long = "Add a host to an availability zone. The zone of a host cannot be changed later."
	c.Example += " rack-1"
	return c
}

const hostSecretPrompt = "Host password or trust token"

func hostUpdate(s *session) *cobra.Command {
	var spec types.HostUpdateSpec
	var passwordFile, tenant string
	var metadata metadataFlag
	var overcommit float64
	var labels labelFlags
	var c *cobra.Command
	c = hosts.objectCommand(s, "update", "Change the credentials or settings of a host", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := hosts.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if spec.Metadata, err = metadata.parse(); err != nil {
			return err
		}
		if c.Flags().Changed("tenant") {
			spec.TenantID = new(string)
			if *spec.TenantID, err = tenants.optionalID(ctx, s, tenant); err != nil {
				return err
			}
		}
		if c.Flags().Changed(overcommitFlag) {
			spec.CPUOvercommit = &overcommit
		}
		if spec.Labels, err = labels.apply(found.Labels, "host "+found.Title(), "pleiad host show HOST"); err != nil {
			return err
		}
		samePlacement := spec.TenantID == nil && spec.CPUOvercommit == nil && spec.Labels == nil
		unchanged := samePlacement && spec.Username == "" && spec.Fingerprint == "" && len(spec.Metadata) == 0
		if passwordFile != "" || unchanged && s.prompt.interactive {
			if spec.Password, err = s.prompt.readSecret(passwordFile, "password-file", hostSecretPrompt); err != nil {
				return err
			}
		}
		if unchanged && spec.Password == "" {
			return usagef("nothing to change: use --password-file, --username, --fingerprint, --metadata, --label, --cpu-overcommit or --tenant")
		}
		task, err := api.Hosts.Update(ctx, found.ID, spec)
		if err != nil {
			return err
		}
		return hosts.finish(ctx, s, task, hosts.ref(*found).Name)
	})
	c.Long = `Change the password, trust token or user that the server uses to log in to a host, the
certificate that it expects, or the driver's settings. The server tries them first and stores
only what works. Other hosts at the same address get a new certificate or password too, if
they had the same old one.`
	c.Example += " --password-file token\n" + c.Example + " --cpu-overcommit 8"
	f := c.Flags()
	f.StringVarP(&spec.Username, "username", "u", "", "`USER` to log in as")
	f.StringVar(&passwordFile, "password-file", "", "`FILE` with the password or trust token")
	f.StringVar(&spec.Fingerprint, "fingerprint", "", "`SHA256` of the host's certificate")
	f.StringVar(&tenant, "tenant", "", "`ID|NAME` of the tenant to dedicate the host to; an empty value releases it")
	labels.add(f)
	addOvercommitFlag(f, &overcommit, "the installation's setting")
	metadata.add(f, "`KEY=VALUE` settings to change, comma separated; an empty value removes one")
	must(c.RegisterFlagCompletionFunc("metadata", completeSettings(s)))
	return c
}

// parseMetadata parses KEY=VALUE pairs or a JSON object of strings. Photon's prompt shows JSON
// with single quotes, so they work too.
func parseMetadata(text string) (map[string]string, error) {
	if text == "" {
		return nil, nil
	}
	m := map[string]string{}
	if !strings.HasPrefix(strings.TrimSpace(text), "{") {
		pairs, err := input.Pairs(text, "=")
		if err != nil {
			return nil, usagef("--metadata: %w; a list in a value uses semicolons", err)
		}
		return pairs, nil
	}
	if !strings.Contains(text, `"`) {
		text = strings.ReplaceAll(text, "'", `"`)
	}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return nil, usagef("--metadata must be a JSON object of strings, such as '{\"key\": \"value\"}': %v", err)
	}
	return m, nil
}

// metadataFlag collects the entries of all --metadata flags of a command.
type metadataFlag []string

func (m *metadataFlag) add(f *pflag.FlagSet, usage string) {
	f.StringArrayVarP((*[]string)(m), "metadata", "m", nil, usage)
}

func (m *metadataFlag) parse() (map[string]string, error) {
	all := map[string]string{}
	for _, text := range *m {
		some, err := parseMetadata(text)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, some)
	}
	return all, nil
}

// completeSettings completes the last key of --metadata with the settings of the chosen driver,
// or of all drivers.
func completeSettings(s *session) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		chosen, _ := c.Flags().GetString("driver") // empty if the command has no such flag
		typed := word[:strings.LastIndex(word, ",")+1]
		words, directive := completeSupported(s, func(info *types.Info) (keys []string) {
			for _, driver := range info.Drivers {
				for _, setting := range info.DriverSettings[driver] {
					if chosen == "" || chosen == driver {
						keys = append(keys, cobra.CompletionWithDesc(typed+setting.Key+"=", setting.Help))
					}
				}
			}
			return keys
		})(c, args, word)
		return words, directive | cobra.ShellCompDirectiveNoSpace
	}
}

func hostCredentials(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "credentials ca|certificate|ssh-key", Short: "Print a public credential that hosts must trust", Args: args(1, 1),
		ValidArgs: []string{"ca", "certificate", "ssh-key"},
		Long: `Print what a host must trust so that the server can log in. None of it is secret.

  ca           for libvirt over TLS: a CA that has signed nothing but the server's client key
  certificate  for LXD: the client certificate
  ssh-key      for libvirt over SSH: a line for authorized_keys`,
		Example: "  pleiad host credentials ssh-key",
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			all, err := api.Hosts.Credentials(ctx)
			if err != nil {
				return err
			}
			which, err := input.Keyword(args[0], "ca", "certificate", "ssh-key")
			text := map[string]string{"ca": all.CA, "certificate": all.Certificate, "ssh-key": all.SSHKey}[which]
			if err != nil {
				return usagef("the credential must be ca, certificate or ssh-key (was %q)", args[0])
			}
			if s.out.format.structured() {
				return s.out.printDocument(text)
			}
			_, err = io.WriteString(s.out.w, text)
			return err
		}),
	}
}
