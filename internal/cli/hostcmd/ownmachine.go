package hostcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/model"
)

var machineColumns = []kit.Column[types.Machine]{
	{"ID", func(m types.Machine) string { return m.ID }},
	{"Name", func(m types.Machine) string { return m.Name }},
	{"State", func(m types.Machine) string { return string(m.State) }},
	{"Addresses", func(m types.Machine) string {
		return kit.Joined(m.Inventory.Interfaces, ",", func(i types.MachineInterface) string { return i.Address })
	}},
	{"CPUs", func(m types.Machine) string { return strconv.FormatInt(m.Inventory.Resources.MilliCPU/1000, 10) }},
	{"Memory", func(m types.Machine) string { return kit.BytesText(m.Inventory.Resources.Memory) }},
	{"Storage", func(m types.Machine) string { return kit.BytesText(m.Inventory.Resources.Disk) }},
}

var machines = kit.Resource[types.Machine, client.Machines]{
	Noun: "machine", Short: "Add your own machines, which then serve as hosts", Example: "gpu-1",
	Client: func(c *client.Client) client.Machines { return c.Machines },
	Ref:    func(m types.Machine) kit.Ref { return kit.Ref{ID: m.ID, Name: m.Name} },
	Columns: slices.Concat(
		machineColumns, []kit.Column[types.Machine]{{"GPUs", func(m types.Machine) string { return strconv.Itoa(len(m.Inventory.GPUs)) }}},
	),
	Details: slices.Concat(machineColumns, []kit.Column[types.Machine]{
		{"Disks", func(m types.Machine) string { return kit.Joined(m.Inventory.Disks, "\n", deviceText) }},
		{"GPUs", func(m types.Machine) string { return kit.Joined(m.Inventory.GPUs, "\n", deviceText) }},
		{"PCI devices", func(m types.Machine) string { return nouns.DevicesText(m.Inventory.Devices) }},
		{"System", func(m types.Machine) string { return m.Inventory.System }},
		{"Kernel", func(m types.Machine) string { return m.Inventory.Kernel }},
		{"Architecture", func(m types.Machine) string { return m.Inventory.Architecture }},
		{"Package", func(m types.Machine) string { return m.Inventory.Version }},
		{"Fingerprint", func(m types.Machine) string { return m.Fingerprint }},
		{"Host", func(m types.Machine) string { return m.HostID }},
	}),
	List: kit.All(client.Machines.List),
	Get:  client.Machines.Get,
}

func deviceText(d types.MachineDevice) string {
	text := strings.TrimSpace(d.Name + " " + d.Model)
	if d.Size > 0 {
		text += " (" + kit.BytesText(d.Size) + ")"
	}
	return text
}

func init() { kit.Register(kit.ForOperators, machineCommand) }

func machineCommand(s *kit.Session) *cobra.Command {
	return machines.Command(s, machineToken(s), machineApprove(s), machineDelete(s))
}

func machineToken(s *kit.Session) *cobra.Command {
	var spec types.JoinTokenSpec
	var validity time.Duration
	c := &cobra.Command{
		Use: "token", Short: "Print the command with which machines join", Args: kit.Args(0, 0),
		Long: `Print the command with which a Debian or Ubuntu machine joins. It needs the package pleiad-machine.
The command contains a secret token, which the server shows only once.`,
		Example: "  pleiad machine token\n  pleiad machine token --machines 20 --valid-for 24h\n" +
			"  pleiad machine token --user-data --approve --label site=fsn1 > user-data.sh",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			spec.ValidSeconds = int(validity.Seconds())
			token, err := api.Machines.CreateJoinToken(ctx, spec)
			if err != nil {
				return err
			}
			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(token)
			}
			if spec.UserData {
				_, err = fmt.Fprint(s.Out.W, token.UserData)
				return err
			}
			s.Out.Say("Until %s, %s can join with this command:", kit.TimeText(token.ExpiresTime), model.Count(token.Machines, "machine"))
			_, err = fmt.Fprintln(s.Out.W, kit.OneLine(token.Command))
			return err
		}),
	}
	c.Flags().IntVar(&spec.Machines, "machines", 1, "`NUMBER` of machines that can use the token")
	c.Flags().DurationVar(&validity, "valid-for", model.DefaultJoinValidity, "`DURATION` after which the token expires, at most 168h")
	c.Flags().BoolVar(&spec.UserData, "user-data", false, "print a script with which a new VM installs the package from the server, and joins")
	c.Flags().BoolVar(&spec.Approve, "approve", false, "make each machine that uses the token a host at once")
	addHostLabelFlag(c.Flags(), &spec.Labels)
	flagvalue.Define(c.Flags(), "machines", "count 1..1000")
	flagvalue.Define(c.Flags(), "valid-for", "duration 1s..168h")
	return c
}

func machineApprove(s *kit.Session) *cobra.Command {
	h := HostFlags{Spec: types.HostCreateSpec{Driver: types.MachineDriver, UsageTags: []string{types.UsageCloud}}}
	var tenant string
	c := machines.ObjectCommand(s, "approve", "Register a machine that has joined as a host", func(ctx context.Context, api *client.Client, args []string) error {
		m, err := machines.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if m.HostID != "" {
			return types.Errorf(types.CodeStateError, "machine %s has already been approved", m.Name).WithAction("change it with 'pleiad host update %s'", m.Name)
		}
		if h.Spec.TenantID, err = kit.Tenants.OptionalID(ctx, s, tenant); err != nil {
			return err
		}
		if h.Spec.Metadata, err = h.Metadata.Parse(); err != nil {
			return err
		}
		h.Spec.Name, h.Spec.Address, h.Spec.Fingerprint = m.Name, m.Name, cmp.Or(h.Spec.Fingerprint, m.Fingerprint)
		if err := s.Prompt.Confirm("let tenants be root on machine " + m.Name + ", whose fingerprint is " + m.Fingerprint); err != nil {
			return err
		}
		task, err := h.Register(ctx, s, api, "")
		if err != nil {
			return err
		}
		return nouns.Hosts.Finish(ctx, s, task, m.Name)
	})
	c.Long = `Make a machine that has joined a host of the same name. Pleiad then installs a node on it when a
cluster needs one, and reboots it when that node is deleted. The node's tenant is root on the machine.`
	c.Example += " --label gpu=a100 --availability-zone rack-1"
	f := c.Flags()
	addHostLabelFlag(f, &h.Spec.Labels)
	f.StringVarP(&h.Spec.AvailabilityZone, "availability-zone", "z", "", "`ID|NAME` of the host's availability zone")
	f.StringVar(&tenant, "tenant", "", "`ID|NAME` of the tenant to dedicate the host to")
	f.StringVar(&h.Spec.Fingerprint, "fingerprint", "", "`SHA256` that the machine printed when it joined")
	h.Metadata.add(f, "`KEY=VALUE` settings of the driver, such as floating=false")
	nouns.Zones.CompleteFlag(s, c, "availability-zone")
	return c
}

func machineDelete(s *kit.Session) *cobra.Command {
	c := machines.ObjectCommand(s, "delete", "Delete a machine, and its host if it was approved", func(ctx context.Context, api *client.Client, args []string) error {
		m, err := machines.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Confirm("delete machine " + machines.Ref(*m).String()); err != nil {
			return err
		}
		remove, id := api.Machines.Delete, m.ID
		if m.HostID != "" {
			remove, id = api.Hosts.Delete, m.HostID
		}
		task, err := remove(ctx, id)
		if err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, m.Name)
	})
	c.Long = "Delete a machine that has no node. Its key stops working, and it needs a new token to join again."
	return c
}

func hostRelease(s *kit.Session) *cobra.Command {
	c := nouns.Hosts.ObjectCommand(s, "release", "Enable a used machine for all tenants", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Hosts.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Confirm("let other tenants use " + found.String() + ", which its last tenant may have changed as root"); err != nil {
			return err
		}
		task, err := api.Hosts.Release(ctx, found.ID)
		if err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	})
	c.Long = `Let all tenants use one of your own machines again. A tenant that has had a node on a machine was root
there, so the machine serves only that tenant until it is released or reinstalled.`
	return c
}
