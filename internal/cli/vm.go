package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var vms = resource[types.VM, client.VMs]{
	noun: "vm", short: "Manage VMs", example: "web-1", scope: inProject,
	client: func(c *client.Client) client.VMs { return c.VMs },
	ref:    func(v types.VM) ref { return ref{v.ID, v.Name} },
	columns: []column[types.VM]{
		{"ID", func(v types.VM) string { return v.ID }},
		{"Name", func(v types.VM) string { return v.Name }},
		{"State", func(v types.VM) string { return string(v.State) }},
	},
	details: []column[types.VM]{
		{"ID", func(v types.VM) string { return v.ID }},
		{"Name", func(v types.VM) string { return v.Name }},
		{"State", func(v types.VM) string { return string(v.State) }},
		{"Flavor", func(v types.VM) string { return v.Flavor }},
		{"Source image ID", func(v types.VM) string { return v.SourceImageID }},
		{"Host", func(v types.VM) string { return v.Host }},
		{"Datastore", func(v types.VM) string { return v.Datastore }},
		{"Disks", func(v types.VM) string {
			disks := make([]string, len(v.AttachedDisks))
			for i, d := range v.AttachedDisks {
				disks[i] = strings.Join(strings.Fields(strings.Join([]string{d.Name, d.Kind, d.Flavor, strconv.Itoa(d.CapacityGB) + " GB", d.Path, d.ID}, " ")), " ")
			}
			return strings.Join(disks, "\n")
		}},
		{"Metadata", func(v types.VM) string { return pairsText(v.Metadata) }},
		{"Tags", func(v types.VM) string { return strings.Join(v.Tags, ",") }},
		{"Networks", func(v types.VM) string {
			networks := make([]string, len(v.Networks))
			for i, n := range v.Networks {
				networks[i] = strings.Join([]string{n.Network, n.MACAddress, n.IPAddress}, " ")
			}
			return strings.Join(networks, "\n")
		}},
		{"Cluster ID", func(v types.VM) string { return v.ClusterID }},
		{"Role", func(v types.VM) string { return v.Role }},
		{"Pool", func(v types.VM) string { return v.Pool }},
		{"Error", func(v types.VM) string { return errorText(v.Error) }},
		{"Conditions", func(v types.VM) string { return conditionsText(v.Conditions) }},
	},
	verdict: verdict[types.VM]{func(v types.VM) *types.Health { return v.Health }, "run 'pleiad vm show %s'"},
	optional: []column[types.VM]{
		{"Container image", func(v types.VM) string { return v.ContainerImage }},
		{"Allowed sources", func(v types.VM) string { return v.AllowedSources }},
		{"Deletion protection", func(v types.VM) string { return onText(v.DeletionProtection) }},
	},
	forPeople: []column[types.VM]{
		{"Backups", func(v types.VM) string { return backupsText(v.BackupSchedule, v.LastBackup) }},
		{"Machine size", func(v types.VM) string { return v.Size }},
		{"PCI devices", func(v types.VM) string { return devicesText(v.Devices) }},
	},
	state:      func(v types.VM) string { return string(v.State) },
	people:     vmListing,
	everywhere: everywhere[types.VM]{kindVM, func(v types.VM) string { return v.ProjectID }},
	list:       client.VMs.List,
	get:        client.VMs.Get,
	remove:     client.VMs.Delete,
	protect:    client.VMs.Protect,
	tasks:      client.VMs.Tasks,
}

func init() { register(forTenants, vmCommand) }

func vmCommand(s *session) *cobra.Command {
	stop := vms.action(s, "stop", "Shut down a VM", client.VMs.Stop)
	stop.Long = "Shut down a VM. If it is still running after 30 seconds, it is switched off."
	suspend := vms.action(s, "suspend", "Suspend a VM", client.VMs.Suspend)
	suspend.Long = "Suspend a VM. It keeps its memory until it is resumed."
	return vms.command(s, vmCreate(s), vmShow(s), vmNetworks(s), vmSetMetadata(s), vmSetTag(s), vmCreateImage(s), vmAttachISO(s), vmTicket(s),
		vmBackupCommand(s),
		vms.action(s, "detach-iso", "Eject the ISO image from a VM's drive", client.VMs.DetachISO),
		vms.action(s, "start", "Start a VM", client.VMs.Start), stop,
		vms.action(s, "restart", "Restart a VM", client.VMs.Restart), suspend,
		vms.action(s, "resume", "Resume a suspended VM", client.VMs.Resume),
		vmResize(s), vmSetAllowedSources(s),
		vmDisk(s, "attach-disk", "Attach a persistent disk to a VM", client.VMs.AttachDisk),
		vmDisk(s, "detach-disk", "Detach a persistent disk from a VM", client.VMs.DetachDisk))
}

func vmResize(s *session) *cobra.Command {
	c := vms.objectCommand(s, "resize", "Change the flavor of a stopped VM", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := vms.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := api.VMs.Resize(ctx, found.ID, types.VMResizeOperation{Flavor: args[1]})
		if err != nil {
			return err
		}
		return vms.finish(ctx, s, task, found.Name)
	})
	c.Use, c.Args = "resize ID|NAME FLAVOR", args(2, 2)
	c.Example += " large"
	return c
}

// vmDisk returns a command that attaches or detaches a disk.
func vmDisk(s *session, name, short string, send func(client.VMs, context.Context, string, types.VMDiskOperation) (*types.Task, error)) *cobra.Command {
	var disk, path string
	c := vms.objectCommand(s, name, short, func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := vms.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.ask(question{flag: "disk", prompt: "Disk (id or name)", value: &disk}); err != nil {
			return err
		}
		found, err := disks.resolve(ctx, s, disk)
		if err != nil {
			return err
		}
		op := types.VMDiskOperation{DiskID: found.ID}
		if path != "" {
			op.Arguments = map[string]string{"path": path}
		}
		task, err := send(api.VMs, ctx, vm.ID, op)
		if err != nil {
			return err
		}
		return s.tasks.finish(ctx, task, vm.Name)
	})
	c.Example += " --disk data"
	c.Flags().StringVarP(&disk, "disk", "d", "", "`ID|NAME` of the disk")
	if name == "attach-disk" {
		c.Flags().StringVar(&path, "path", "", "`PATH` where a system container mounts the disk (default /mnt/NAME)")
	}
	disks.completeFlag(s, c, "disk")
	return c
}

func vmCreateImage(s *session) *cobra.Command {
	var spec types.ImageCreateSpec
	c := vms.objectCommand(s, "create-image", "Create an image from a stopped VM", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := vms.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		err = s.prompt.ask(question{flag: "name", prompt: "Image name", value: &spec.Name},
			question{flag: "image-replication", prompt: "Image replication (EAGER or ON_DEMAND)", value: &spec.ReplicationType, fallback: "EAGER"})
		if err != nil {
			return err
		}
		task, err := api.VMs.CreateImage(ctx, vm.ID, spec)
		if err != nil {
			return err
		}
		return images.finish(ctx, s, task, spec.Name)
	})
	c.Example += " --name golden"
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the image")
	addReplicationFlag(c, &spec.ReplicationType)
	return c
}

func vmAttachISO(s *session) *cobra.Command {
	var path, name string
	c := vms.unscopedCommand(s, "attach-iso", "Insert an ISO image into a VM's drive", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := vms.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.ask(question{flag: "path", prompt: "Path of the ISO file", value: &path}); err != nil {
			return err
		}
		if name == "" {
			name = nameAfter(path)
		}
		task, err := s.upload(path, func(body io.Reader) (*types.Task, error) { return api.VMs.AttachISO(ctx, vm.ID, name, body) })
		if err != nil {
			return err
		}
		return s.tasks.finish(ctx, task, vm.Name)
	})
	c.Long = "Insert an ISO image into a VM's drive. It may be compressed. Not all hypervisors have drives."
	c.Example += " --path debian.iso"
	c.Flags().StringVarP(&path, "path", "p", "", "ISO `FILE`")
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the ISO image (default: name of the file)")
	return c
}

var consoleColumns = []column[types.ConsoleTicket]{
	{"Host", func(t types.ConsoleTicket) string { return t.Host }},
	{"Port", func(t types.ConsoleTicket) string { return strconv.Itoa(t.Port) }},
	{"Ticket", func(t types.ConsoleTicket) string { return t.Ticket }},
}

func vmTicket(s *session) *cobra.Command {
	c := vms.objectCommand(s, "mks-ticket", "Get a ticket for a VM's console", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := vms.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := api.VMs.ConsoleTicket(ctx, vm.ID)
		if err != nil {
			return err
		}
		var ticket types.ConsoleTicket
		if err := decodeResult(task, &ticket); err != nil {
			return err
		}
		return printObject(s.out, consoleColumns, ticket)
	})
	c.Long = "Get a ticket for a VM's console. Not all hypervisors have consoles."
	return c
}

// decodeResult decodes the result of a task into v.
func decodeResult(task *types.Task, v any) error {
	raw, err := json.Marshal(task.ResourceProperties)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(raw, v); err != nil {
		return fmt.Errorf("decode the result of task %s: %w", task.ID, err)
	}
	return nil
}

var connectionColumns = []column[types.NetworkConnection]{
	{"Network", func(n types.NetworkConnection) string { return n.Network }},
	{"MAC Address", func(n types.NetworkConnection) string { return n.MACAddress }},
	{"IP Address", func(n types.NetworkConnection) string { return n.IPAddress }},
	{"Netmask", func(n types.NetworkConnection) string { return n.Netmask }},
	{"IsConnected", func(n types.NetworkConnection) string { return n.IsConnected }},
}

func vmNetworks(s *session) *cobra.Command {
	return vms.objectCommand(s, "networks", "Show the network connections of a VM", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := vms.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		return printConnections(ctx, s, api, vm)
	})
}

func printConnections(ctx context.Context, s *session, api *client.Client, vm ref) error {
	task, err := api.VMs.Networks(ctx, vm.ID)
	if err != nil {
		return err
	}
	done, err := s.tasks.follow(ctx, *task, vm.Name)
	if err != nil {
		return err
	}
	var networks types.VMNetworks
	if err := decodeResult(&done, &networks); err != nil {
		return err
	}
	return printList(s.out, connectionColumns, networks.NetworkConnections, nil)
}

func vmShow(s *session) *cobra.Command {
	return vms.objectCommand(s, "show", "Show a VM", func(ctx context.Context, api *client.Client, args []string) error {
		v, err := vms.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if s.out.format != formatBare {
			return vms.print(ctx, s, *v)
		}
		return errors.Join(printScriptedVM(s.out.w, v), printConnections(ctx, s, api, vms.ref(*v)))
	})
}

func vmSetMetadata(s *session) *cobra.Command {
	var text string
	c := vms.unscopedCommand(s, "set-metadata", "Replace the metadata of a VM", func(ctx context.Context, api *client.Client, args []string) error {
		if err := s.prompt.ask(question{flag: "metadata", prompt: "Metadata (name:value, …)", value: &text}); err != nil {
			return err
		}
		metadata, err := parseVMMetadata(text)
		if err != nil {
			return err
		}
		return vms.change(ctx, s, args[0], func(id string) (*types.Task, error) { return api.VMs.SetMetadata(ctx, id, metadata) })
	})
	c.Example += " --metadata owner:ada,stage:test"
	c.Flags().StringVarP(&text, "metadata", "m", "", metadataUsage)
	return c
}

const metadataUsage = "`NAME:VALUE` pairs, comma separated, or a JSON object of strings"

// parseVMMetadata parses NAME:VALUE pairs, or a JSON object as Photon's clients send it.
func parseVMMetadata(text string) (map[string]string, error) {
	if strings.HasPrefix(strings.TrimSpace(text), "{") {
		return parseMetadata(text)
	}
	return parsePairs("metadata", text)
}

func vmSetTag(s *session) *cobra.Command {
	var tag string
	c := vms.unscopedCommand(s, "set-tag", "Add a tag to a VM", func(ctx context.Context, api *client.Client, args []string) error {
		if err := s.prompt.ask(question{flag: "tag", prompt: "Tag", value: &tag}); err != nil {
			return err
		}
		return vms.change(ctx, s, args[0], func(id string) (*types.Task, error) { return api.VMs.AddTag(ctx, id, tag) })
	})
	c.Example += " --tag blue"
	c.Flags().StringVarP(&tag, "tag", "t", "", "`TAG` to add")
	return c
}

// addressOf returns the first IP address of a VM.
func addressOf(v types.VM) string {
	for _, n := range v.Networks {
		if n.IPAddress != "" {
			return n.IPAddress
		}
	}
	return ""
}

// vmsOf returns the command that lists the VMs of a host or a cluster.
func vmsOf[T, C any](s *session, r resource[T, C], list func(C, context.Context, string) ([]types.VM, error)) *cobra.Command {
	return r.objectCommand(s, "list-vms", "List the VMs of "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := list(r.client(api), ctx, found.ID)
		if err != nil {
			return err
		}
		return vms.printAll(ctx, s, all)
	})
}
