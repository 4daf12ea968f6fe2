package hostcmd

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
)

func init() { kit.Register(kit.ForOperators, hostCommand) }

func hostCommand(s *kit.Session) *cobra.Command {
	return nouns.Hosts.Command(s, hostCreate(s), hostCheck(s), hostCredentials(s), hostUpdate(s), hostZone(s),
		vmsOf(s, nouns.Hosts, client.Hosts.VMs), hostEvacuate(s), hostRelease(s),
		nouns.Hosts.Action(s, "exit-maintenance", "End the maintenance of a host", client.Hosts.ExitMaintenance),
		nouns.Hosts.Action(s, "suspend", "Stop placing VMs on a host", client.Hosts.Suspend),
		nouns.Hosts.Action(s, "resume", "Resume placing VMs on a host", client.Hosts.Resume),
		nouns.Hosts.Action(s, "provision", "Refresh the state of a host", client.Hosts.Provision))
}

func hostEvacuate(s *kit.Session) *cobra.Command {
	var noWait bool
	c := nouns.Hosts.ObjectCommand(s, "enter-maintenance", "Evacuate a host", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Hosts.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		action := "evacuate host " + found.String() + ", restart its standalone VMs elsewhere, and delete the data that is stored only on its cluster nodes"
		task, err := kit.Destructive{Action: action, Send: func(api *client.Client) (*types.Task, error) {
			return api.Hosts.EnterMaintenance(ctx, found.ID)
		}}.After(ctx, s, api, s.Prompt.Confirm)
		if err != nil {
			return err
		}
		if noWait {
			return kit.LeaveRunning(s, task, "Evacuating host "+found.Name)
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	})
	c.Long = `Evacuate a host and wait until it is empty. Its cluster nodes are drained and replaced
on other hosts, one by one. Each VM that belongs to no cluster is shut down, copied to another
host with its disks, and started there. Other hosts take over its detached disks on shared
datastores. Other detached disks stay until they are deleted, or attached to a VM.`
	kit.NoWaitFlag(c, &noWait)
	return c
}

// hostZone returns the command that adds a host without an availability zone to one.
func hostZone(s *kit.Session) *cobra.Command {
	c := nouns.Hosts.ObjectCommand(s, "set-availability-zone", "Add a host to an availability zone", func(ctx context.Context, api *client.Client, args []string) error {
		zone, err := nouns.Zones.Resolve(ctx, s, args[1])
		if err != nil {
			return err
		}
		return nouns.Hosts.Change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return api.Hosts.SetZone(ctx, id, types.HostSetAvailabilityZoneOperation{AvailabilityZoneID: zone.ID})
		})
	})
	c.Use, c.Args = "set-availability-zone ID|NAME ZONE", kit.Args(2, 2)
	c.Long = "Add a host to an availability zone. The zone of a host cannot be changed later."
	c.Example += " rack-1"
	return c
}

const hostSecretPrompt = "Host password or trust token"

func hostUpdate(s *kit.Session) *cobra.Command {
	var spec types.HostUpdateSpec
	var passwordFile, tenant string
	var metadata metadataFlag
	var overcommit float64
	var labels LabelFlags
	var c *cobra.Command
	c = nouns.Hosts.ObjectCommand(s, "update", "Change the credentials or settings of a host", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Hosts.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if spec.Metadata, err = metadata.Parse(); err != nil {
			return err
		}
		if c.Flags().Changed("tenant") {
			spec.TenantID = new(string)
			if *spec.TenantID, err = kit.Tenants.OptionalID(ctx, s, tenant); err != nil {
				return err
			}
		}
		if c.Flags().Changed(OvercommitFlag) {
			spec.CPUOvercommit = &overcommit
		}
		if spec.Labels, err = labels.Apply(found.Labels, "host "+found.Title(), "pleiad host show HOST"); err != nil {
			return err
		}
		samePlacement := spec.TenantID == nil && spec.CPUOvercommit == nil && spec.Labels == nil
		unchanged := samePlacement && spec.Username == "" && spec.Fingerprint == "" && len(spec.Metadata) == 0
		if passwordFile != "" || unchanged && s.Prompt.Interactive {
			if spec.Password, err = s.Prompt.ReadSecret(passwordFile, "password-file", hostSecretPrompt); err != nil {
				return err
			}
		}
		if unchanged && spec.Password == "" {
			return kit.Usagef("nothing to change: use --password-file, --username, --fingerprint, --metadata, --label, --cpu-overcommit or --tenant")
		}
		task, err := api.Hosts.Update(ctx, found.ID, spec)
		if err != nil {
			return err
		}
		return nouns.Hosts.Finish(ctx, s, task, nouns.Hosts.Ref(*found).Name)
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
	labels.Add(f)
	AddOvercommitFlag(f, &overcommit, "the installation's setting")
	metadata.add(f, "`KEY=VALUE` settings to change, comma separated; an empty value removes one")
	kit.Must(c.RegisterFlagCompletionFunc("metadata", completeSettings(s)))
	return c
}

// ParseMetadata parses KEY=VALUE pairs or a JSON object of strings. Photon's prompt shows JSON
// with single quotes, so they work too.
func ParseMetadata(text string) (map[string]string, error) {
	if text == "" {
		return nil, nil
	}
	m := map[string]string{}
	if !strings.HasPrefix(strings.TrimSpace(text), "{") {
		pairs, err := input.Pairs(text, "=")
		if err != nil {
			return nil, kit.Usagef("--metadata: %w; a list in a value uses semicolons", err)
		}
		return pairs, nil
	}
	if !strings.Contains(text, `"`) {
		text = strings.ReplaceAll(text, "'", `"`)
	}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return nil, kit.Usagef("--metadata must be a JSON object of strings, such as '{\"key\": \"value\"}': %v", err)
	}
	return m, nil
}

// metadataFlag collects the entries of all --metadata flags of a command.
type metadataFlag []string

func (m *metadataFlag) add(f *pflag.FlagSet, usage string) {
	f.StringArrayVarP((*[]string)(m), "metadata", "m", nil, usage)
}

func (m *metadataFlag) Parse() (map[string]string, error) {
	all := map[string]string{}
	for _, text := range *m {
		some, err := ParseMetadata(text)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, some)
	}
	return all, nil
}

// completeSettings completes the last key of --metadata with the settings of the chosen driver,
// or of all drivers.
func completeSettings(s *kit.Session) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		chosen, _ := c.Flags().GetString("driver") // empty if the command has no such flag
		typed := word[:strings.LastIndex(word, ",")+1]
		words, directive := kit.CompleteSupported(s, func(info *types.Info) (keys []string) {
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

func hostCredentials(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "credentials ca|certificate|ssh-key", Short: "Print a public credential that hosts must trust", Args: kit.Args(1, 1),
		ValidArgs: []string{"ca", "certificate", "ssh-key"},
		Long: `Print what a host must trust so that the server can log in. None of it is secret.

  ca           for libvirt over TLS: a CA that has signed nothing but the server's client key
  certificate  for LXD: the client certificate
  ssh-key      for libvirt over SSH: a line for authorized_keys`,
		Example: "  pleiad host credentials ssh-key",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			all, err := api.Hosts.Credentials(ctx)
			if err != nil {
				return err
			}
			which, err := input.Keyword(args[0], "ca", "certificate", "ssh-key")
			text := map[string]string{"ca": all.CA, "certificate": all.Certificate, "ssh-key": all.SSHKey}[which]
			if err != nil {
				return kit.Usagef("the credential must be ca, certificate or ssh-key (was %q)", args[0])
			}
			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(text)
			}
			_, err = io.WriteString(s.Out.W, text)
			return err
		}),
	}
}

// vmsOf returns the command that lists the VMs of a host or a cluster.
func vmsOf[T, C any](s *kit.Session, r kit.Resource[T, C], list func(C, context.Context, string) ([]types.VM, error)) *cobra.Command {
	return r.ObjectCommand(s, "list-vms", "List the VMs of "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := list(r.Client(api), ctx, found.ID)
		if err != nil {
			return err
		}
		return nouns.VMs.PrintAll(ctx, s, all)
	})
}
