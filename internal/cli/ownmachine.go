package cli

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
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/model"
)

var machineColumns = []column[types.Machine]{
	{"ID", func(m types.Machine) string { return m.ID }},
	{"Name", func(m types.Machine) string { return m.Name }},
	{"State", func(m types.Machine) string { return string(m.State) }},
	{"Addresses", func(m types.Machine) string {
		return joined(m.Inventory.Interfaces, ",", func(i types.MachineInterface) string { return i.Address })
	}},
	{"CPUs", func(m types.Machine) string { return strconv.FormatInt(m.Inventory.Resources.MilliCPU/1000, 10) }},
	{"Memory", func(m types.Machine) string { return bytesText(m.Inventory.Resources.Memory) }},
	{"Storage", func(m types.Machine) string { return bytesText(m.Inventory.Resources.Disk) }},
}

var machines = resource[types.Machine, client.Machines]{
	noun: "machine", short: "Add your own machines, which then serve as hosts", example: "gpu-1",
	client:  func(c *client.Client) client.Machines { return c.Machines },
	ref:     func(m types.Machine) ref { return ref{m.ID, m.Name} },
	columns: slices.Concat(machineColumns, []column[types.Machine]{{"GPUs", func(m types.Machine) string { return strconv.Itoa(len(m.Inventory.GPUs)) }}}),
	details: slices.Concat(machineColumns, []column[types.Machine]{
		{"Disks", func(m types.Machine) string { return joined(m.Inventory.Disks, "\n", deviceText) }},
		{"GPUs", func(m types.Machine) string { return joined(m.Inventory.GPUs, "\n", deviceText) }},
		{"PCI devices", func(m types.Machine) string { return devicesText(m.Inventory.Devices) }},
		{"System", func(m types.Machine) string { return m.Inventory.System }},
		{"Kernel", func(m types.Machine) string { return m.Inventory.Kernel }},
		{"Architecture", func(m types.Machine) string { return m.Inventory.Architecture }},
		{"Package", func(m types.Machine) string { return m.Inventory.Version }},
		{"Fingerprint", func(m types.Machine) string { return m.Fingerprint }},
		{"Host", func(m types.Machine) string { return m.HostID }},
	}),
	list: all(client.Machines.List),
	get:  client.Machines.Get,
}

func deviceText(d types.MachineDevice) string {
	text := strings.TrimSpace(d.Name + " " + d.Model)
	if d.Size > 0 {
		text += " (" + bytesText(d.Size) + ")"
	}
	return text
}

func init() { register(forOperators, machineCommand) }

func machineCommand(s *session) *cobra.Command {
	return machines.command(s, machineToken(s), machineApprove(s), machineDelete(s))
}

func machineToken(s *session) *cobra.Command {
	var spec types.JoinTokenSpec
	var validity time.Duration
	c := &cobra.Command{
		Use: "token", Short: "Print the command with which machines join", Args: args(0, 0),
		Long: `Print the command with which a Debian or Ubuntu machine joins. It needs the package pleiad-machine.
The command contains a secret token, which the server shows only once.`,
		Example: "  pleiad machine token\n  pleiad machine token --machines 20 --valid-for 24h",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			spec.ValidSeconds = int(validity.Seconds())
			token, err := api.Machines.CreateJoinToken(ctx, spec)
			if err != nil {
				return err
			}
			if s.out.format.structured() {
				return s.out.printDocument(token)
			}
			s.out.say("Until %s, %s can join with this command:", timeText(token.ExpiresTime), model.Count(token.Machines, "machine"))
			_, err = fmt.Fprintln(s.out.w, oneLine(token.Command))
			return err
		}),
	}
	c.Flags().IntVar(&spec.Machines, "machines", 1, "`NUMBER` of machines that can use the token")
	c.Flags().DurationVar(&validity, "valid-for", model.DefaultJoinValidity, "`DURATION` after which the token expires, at most 168h")
	flagvalue.Define(c.Flags(), "machines", "count 1..1000")
	flagvalue.Define(c.Flags(), "valid-for", "duration 1s..168h")
	return c
}

func machineApprove(s *session) *cobra.Command {
	h := hostFlags{spec: types.HostCreateSpec{Driver: types.MachineDriver, UsageTags: []string{types.UsageCloud}}}
	var tenant string
	c := machines.objectCommand(s, "approve", "Register a machine that has joined as a host", func(ctx context.Context, api *client.Client, args []string) error {
		m, err := machines.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if m.HostID != "" {
			return types.Errorf(types.CodeStateError, "machine %s has already been approved", m.Name).WithAction("change it with 'pleiad host update %s'", m.Name)
		}
		if h.spec.TenantID, err = tenants.optionalID(ctx, s, tenant); err != nil {
			return err
		}
		if h.spec.Metadata, err = h.metadata.parse(); err != nil {
			return err
		}
		h.spec.Name, h.spec.Address, h.spec.Fingerprint = m.Name, m.Name, cmp.Or(h.spec.Fingerprint, m.Fingerprint)
		if err := s.prompt.confirm("let tenants be root on machine " + m.Name + ", whose fingerprint is " + m.Fingerprint); err != nil {
			return err
		}
		task, err := h.register(ctx, s, api, "")
		if err != nil {
			return err
		}
		return hosts.finish(ctx, s, task, m.Name)
	})
	c.Long = `Make a machine that has joined a host of the same name. Pleiad then installs a node on it when a
cluster needs one, and reboots it when that node is deleted. The node's tenant is root on the machine.`
	c.Example += " --label gpu=a100 --availability-zone rack-1"
	f := c.Flags()
	addHostLabelFlag(f, &h.spec.Labels)
	f.StringVarP(&h.spec.AvailabilityZone, "availability-zone", "z", "", "`ID|NAME` of the host's availability zone")
	f.StringVar(&tenant, "tenant", "", "`ID|NAME` of the tenant to dedicate the host to")
	f.StringVar(&h.spec.Fingerprint, "fingerprint", "", "`SHA256` that the machine printed when it joined")
	h.metadata.add(f, "`KEY=VALUE` settings of the driver, such as floating=false")
	zones.completeFlag(s, c, "availability-zone")
	return c
}

func machineDelete(s *session) *cobra.Command {
	c := machines.objectCommand(s, "delete", "Delete a machine, and its host if it was approved", func(ctx context.Context, api *client.Client, args []string) error {
		m, err := machines.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.confirm("delete machine " + machines.ref(*m).String()); err != nil {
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
		return s.tasks.finish(ctx, task, m.Name)
	})
	c.Long = "Delete a machine that has no node. Its key stops working, and it needs a new token to join again."
	return c
}

func hostRelease(s *session) *cobra.Command {
	c := hosts.objectCommand(s, "release", "Enable a used machine for all tenants", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := hosts.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.confirm("let other tenants use " + found.String() + ", which its last tenant may have changed as root"); err != nil {
			return err
		}
		task, err := api.Hosts.Release(ctx, found.ID)
		if err != nil {
			return err
		}
		return s.tasks.finish(ctx, task, found.Name)
	})
	c.Long = `Let all tenants use one of your own machines again. A tenant that has had a node on a machine was root
there, so the machine serves only that tenant until it is released or reinstalled.`
	return c
}
