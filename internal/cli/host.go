package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
)

var hosts = resource[model.Host, client.Hosts]{
	noun: "host", short: "Manage the hypervisors that VMs run on", example: "rack1-a",
	client:     func(c *client.Client) client.Hosts { return c.Hosts },
	ref:        func(h model.Host) ref { return ref{h.ID, h.Title()} },
	otherNames: func(h model.Host) []string { return []string{h.Address} },
	name:       &column[model.Host]{"Name", func(h model.Host) string { return h.Name }},
	columns: []column[model.Host]{
		{"ID", func(h model.Host) string { return h.ID }},
		{"State", func(h model.Host) string { return string(h.State) }},
		{"IP", func(h model.Host) string { return h.Address }},
		{"Tags", func(h model.Host) string { return strings.Join(h.UsageTags, ",") }},
	},
	details: []column[model.Host]{
		{"ID", func(h model.Host) string { return h.ID }},
		{"Username", func(h model.Host) string { return h.Username }},
		{"IP", func(h model.Host) string { return h.Address }},
		{"Tags", func(h model.Host) string { return strings.Join(h.UsageTags, ",") }},
		{"State", func(h model.Host) string { return string(h.State) }},
		{"Metadata", func(h model.Host) string { return pairsText(h.Metadata) }},
		{"Availability zone", func(h model.Host) string { return h.AvailabilityZone }},
		{"Version", func(h model.Host) string { return h.EsxVersion }},
		{"Driver", func(h model.Host) string { return h.Driver }},
		{"Certificate", func(h model.Host) string { return h.Fingerprint }},
		{"CPUs", func(h model.Host) string {
			return strconv.FormatFloat(float64(h.Facts.Capacity.MilliCPU)/1000, 'f', -1, 64)
		}},
		{"Memory", func(h model.Host) string { return bytesText(h.Facts.Capacity.Memory) }},
		{"Disk", func(h model.Host) string { return bytesText(h.Facts.Capacity.Disk) }},
		{"Networks", func(h model.Host) string { return strings.Join(h.Facts.Networks, ",") }},
		{"Conditions", func(h model.Host) string { return conditionsText(h.Conditions) }},
	},
	list:   all(client.Hosts.All),
	get:    client.Hosts.Get,
	remove: client.Hosts.Delete,
	tasks:  client.Hosts.Tasks,
}

func init() { register(forOperators, hostCommand) }

func hostCommand(s *session) *cobra.Command {
	return hosts.command(s, hostCreate(s), hostUpdate(s), hostZone(s), vmsOf(s, hosts, client.Hosts.VMs), hostEvacuate(s),
		hosts.action(s, "exit-maintenance", "End the maintenance of a host", client.Hosts.ExitMaintenance),
		hosts.action(s, "suspend", "Stop placing VMs on a host", client.Hosts.Suspend),
		hosts.action(s, "resume", "Resume placing VMs on a host", client.Hosts.Resume),
		hosts.action(s, "provision", "Refresh the state of a host", client.Hosts.Provision))
}

func hostEvacuate(s *session) *cobra.Command {
	c := hosts.objectCommand(s, "enter-maintenance", "Evacuate a host", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := hosts.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.confirm("evacuate host " + found.String() + " and delete the data that is stored only on its cluster nodes"); err != nil {
			return err
		}
		task, err := api.Hosts.EnterMaintenance(ctx, found.ID)
		if err != nil {
			return err
		}
		return s.tasks.finish(ctx, task, found.Name)
	})
	c.Long = `Evacuate a host and wait until it is empty. Its cluster nodes are drained and replaced
on other hosts, one by one. VMs that belong to no cluster, and persistent disks, stay until
their owners delete them.`
	return c
}

// hostZone returns the command that adds a host without an availability zone to one.
func hostZone(s *session) *cobra.Command {
	c := hosts.objectCommand(s, "set-availability-zone", "Add a host to an availability zone", func(ctx context.Context, api *client.Client, args []string) error {
		zone, err := zones.resolve(ctx, s, args[1])
		if err != nil {
			return err
		}
		return hosts.change(ctx, s, args[0], func(id string) (*model.Task, error) {
			return api.Hosts.SetZone(ctx, id, model.HostSetAvailabilityZoneOperation{AvailabilityZoneID: zone.ID})
		})
	})
	c.Use, c.Args = "set-availability-zone ID|NAME ZONE", args(2, 2)
	c.Long = "Add a host to an availability zone. The zone of a host cannot be changed later."
	c.Example += " rack-1"
	return c
}

const hostSecretPrompt = "Host password or trust token"

func hostUpdate(s *session) *cobra.Command {
	var spec model.HostUpdateSpec
	var passwordFile string
	c := hosts.objectCommand(s, "update", "Change the credentials of a host", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := hosts.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		unchanged := spec.Username == "" && spec.Fingerprint == ""
		if passwordFile != "" || unchanged && s.prompt.interactive {
			if spec.Password, err = s.prompt.readSecret(passwordFile, "password-file", hostSecretPrompt); err != nil {
				return err
			}
		}
		if unchanged && spec.Password == "" {
			return usagef("nothing to change: use --password-file, --username or --fingerprint")
		}
		task, err := api.Hosts.Update(ctx, found.ID, spec)
		if err != nil {
			return err
		}
		return hosts.finish(ctx, s, task, hosts.ref(*found).Name)
	})
	c.Long = `Change the password, trust token or user that the server uses to log in to a host, or the
certificate that it expects. The server tries them first and stores only what works.`
	c.Example += " --password-file token"
	f := c.Flags()
	f.StringVarP(&spec.Username, "username", "u", "", "`USER` to log in as")
	f.StringVar(&passwordFile, "password-file", "", "`FILE` with the password or trust token")
	f.StringVar(&spec.Fingerprint, "fingerprint", "", "`SHA256` of the host's certificate")
	return c
}

func hostCreate(s *session) *cobra.Command {
	var spec model.HostCreateSpec
	var tags, metadata, passwordFile, deployment string
	c := &cobra.Command{
		Use: "create", Short: "Register a host", Args: args(0, 0),
		Long: `Register a host.

The password, or the trust token that an LXD or Incus host issued, is read from
--password-file or asked for. --password works as in Photon, but other users of this
machine can see its value while the command runs.`,
		Example: `  pleiad host create --name rack1-a --address 10.0.0.11:8443 --password-file token
  pleiad host create --name local --address unix:/var/lib/lxd/unix.socket`,
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			err := s.prompt.ask(
				question{flag: "address", prompt: "Host address", value: &spec.Address},
				question{flag: "tag", prompt: "Host usage tags (CLOUD, MGMT, IMAGE; comma separated)", value: &tags, fallback: model.UsageCloud})
			if err != nil {
				return err
			}
			spec.UsageTags = splitList(strings.ToUpper(tags))
			if spec.Metadata, err = parseMetadata(metadata); err != nil {
				return err
			}
			local := strings.HasPrefix(spec.Address, "unix:")
			if spec.Password == "" && (passwordFile != "" || !local && s.prompt.interactive) {
				if spec.Password, err = s.prompt.readSecret(passwordFile, "password-file", hostSecretPrompt); err != nil {
					return err
				}
			}
			if deployment == "" {
				d, err := theDeployment(ctx, api)
				if err != nil {
					return err
				}
				deployment = d.ID
			}
			task, err := api.Hosts.Create(ctx, deployment, spec)
			if err != nil {
				return err
			}
			return hosts.finish(ctx, s, task, cmp.Or(spec.Name, spec.Address))
		}),
	}
	flagGroup(c, ownFlags, func(f *pflag.FlagSet) {
		f.StringVar(&spec.Name, "name", "", "`NAME` of the host in lists and messages (default: show its address)")
		f.StringVarP(&spec.Address, "address", "i", "", "`ADDRESS`: a name or IP address with an optional port, or unix:PATH")
		f.StringVar(&passwordFile, "password-file", "", "`FILE` with the password or trust token")
		f.StringVarP(&spec.AvailabilityZone, "availability-zone", "z", "", "`ID` of the host's availability zone")
		f.StringVarP(&tags, "tag", "t", "", "usage `TAGS`, comma separated: CLOUD, MGMT or IMAGE (default CLOUD)")
		f.StringVar(&spec.Driver, "driver", "", "`DRIVER` of the hypervisor (default: the server's default driver)")
	})
	flagGroup(c, "More flags", func(f *pflag.FlagSet) {
		f.StringVar(&spec.Fingerprint, "fingerprint", "", "`SHA256` of the host's certificate (default: trust the one that it shows now)")
		f.StringVarP(&spec.Username, "username", "u", "", "`USER` to log in as, if the hypervisor has users")
		f.StringVarP(&spec.Password, "password", "p", "", "`PASSWORD` or trust token; --password-file is safer")
		f.StringVarP(&metadata, "metadata", "m", "", "metadata as a `JSON` object of strings")
		f.StringVarP(&deployment, "deployment-id", "d", "", "`ID` of the deployment, of which there is only one")
	})
	must(c.Flags().MarkHidden("deployment-id"))
	must(c.RegisterFlagCompletionFunc("driver", completeSupported(s, func(i *model.Info) []string { return i.Drivers })))
	must(c.RegisterFlagCompletionFunc("tag", cobra.FixedCompletions([]string{model.UsageCloud, model.UsageMgmt, model.UsageImage}, cobra.ShellCompDirectiveNoFileComp)))
	return c
}

// parseMetadata parses a JSON object of strings. Photon's prompt shows it with single quotes, so they work too.
func parseMetadata(text string) (map[string]string, error) {
	if text == "" {
		return nil, nil
	}
	if !strings.Contains(text, `"`) {
		text = strings.ReplaceAll(text, "'", `"`)
	}
	var m map[string]string
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return nil, usagef("--metadata must be a JSON object of strings, such as '{\"key\": \"value\"}': %v", err)
	}
	return m, nil
}
