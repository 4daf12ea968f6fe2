package vmcmd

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
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/imagecmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

func init() { kit.Register(kit.ForTenants, vmCommand) }

func vmCommand(s *kit.Session) *cobra.Command {
	stop := nouns.VMs.Action(s, "stop", "Shut down a VM", client.VMs.Stop)
	stop.Long = "Shut down a VM. If it is still running after 30 seconds, it is switched off."
	suspend := nouns.VMs.Action(s, "suspend", "Suspend a VM", client.VMs.Suspend)
	suspend.Long = "Suspend a VM. It keeps its memory until it is resumed."
	return nouns.VMs.Command(s, vmCreate(s), vmShow(s), vmNetworks(s), vmSetMetadata(s), vmSetTag(s),
		vmCreateImage(s), vmAttachISO(s), vmTicket(s),
		nouns.VMs.Action(s, "detach-iso", "Eject the ISO image from a VM's drive", client.VMs.DetachISO),
		nouns.VMs.Action(s, "start", "Start a VM", client.VMs.Start), stop,
		nouns.VMs.Action(s, "restart", "Restart a VM", client.VMs.Restart), suspend,
		nouns.VMs.Action(s, "resume", "Resume a suspended VM", client.VMs.Resume),
		vmResize(s), vmSetAllowedSources(s),
		vmDisk(s, "attach-disk", "Attach a persistent disk to a VM", client.VMs.AttachDisk),
		vmDisk(s, "detach-disk", "Detach a persistent disk from a VM", client.VMs.DetachDisk))
}

func vmResize(s *kit.Session) *cobra.Command {
	c := nouns.VMs.ObjectCommand(s, "resize", "Change the flavor of a stopped VM", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.VMs.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := api.VMs.Resize(ctx, found.ID, types.VMResizeOperation{Flavor: args[1]})
		if err != nil {
			return err
		}
		return nouns.VMs.Finish(ctx, s, task, found.Name)
	})
	c.Use, c.Args = "resize ID|NAME FLAVOR", kit.Args(2, 2)
	c.Example += " large"
	return c
}

// vmDisk returns a command that attaches or detaches a disk.
func vmDisk(
	s *kit.Session, name, short string, send func(client.VMs, context.Context, string, types.VMDiskOperation) (*types.Task, error),
) *cobra.Command {
	var disk, path string
	c := nouns.VMs.ObjectCommand(s, name, short, func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := nouns.VMs.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Ask(kit.Question{Flag: "disk", Prompt: "Disk (id or name)", Value: &disk}); err != nil {
			return err
		}
		found, err := nouns.Disks.Resolve(ctx, s, disk)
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
		return s.Tasks.Finish(ctx, task, vm.Name)
	})
	c.Example += " --disk data"
	c.Flags().StringVarP(&disk, "disk", "d", "", "`ID|NAME` of the disk")
	if name == "attach-disk" {
		c.Flags().StringVar(&path, "path", "", "`PATH` where a system container mounts the disk (default /mnt/NAME)")
	}
	nouns.Disks.CompleteFlag(s, c, "disk")
	return c
}

func vmCreateImage(s *kit.Session) *cobra.Command {
	var spec types.ImageCreateSpec
	c := nouns.VMs.ObjectCommand(s, "create-image", "Create an image from a stopped VM", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := nouns.VMs.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		err = s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Image name", Value: &spec.Name},
			kit.Question{Flag: "image-replication", Prompt: "Image replication (EAGER or ON_DEMAND)", Value: &spec.ReplicationType, Fallback: "EAGER"})
		if err != nil {
			return err
		}
		task, err := api.VMs.CreateImage(ctx, vm.ID, spec)
		if err != nil {
			return err
		}
		return nouns.Images.Finish(ctx, s, task, spec.Name)
	})
	c.Example += " --name golden"
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the image")
	imagecmd.AddReplicationFlag(c, &spec.ReplicationType)
	return c
}

func vmAttachISO(s *kit.Session) *cobra.Command {
	var path, name string
	c := nouns.VMs.UnscopedCommand(s, "attach-iso", "Insert an ISO image into a VM's drive", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := nouns.VMs.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Ask(kit.Question{Flag: "path", Prompt: "Path of the ISO file", Value: &path}); err != nil {
			return err
		}
		if name == "" {
			name = imagecmd.NameAfter(path)
		}
		task, err := s.Upload(path, func(body io.Reader) (*types.Task, error) { return api.VMs.AttachISO(ctx, vm.ID, name, body) })
		if err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, vm.Name)
	})
	c.Long = "Insert an ISO image into a VM's drive. It may be compressed. Not all hypervisors have drives."
	c.Example += " --path debian.iso"
	c.Flags().StringVarP(&path, "path", "p", "", "ISO `FILE`")
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the ISO image (default: name of the file)")
	return c
}

var consoleColumns = []kit.Column[types.ConsoleTicket]{
	{"Host", func(t types.ConsoleTicket) string { return t.Host }},
	{"Port", func(t types.ConsoleTicket) string { return strconv.Itoa(t.Port) }},
	{"Ticket", func(t types.ConsoleTicket) string { return t.Ticket }},
}

func vmTicket(s *kit.Session) *cobra.Command {
	c := nouns.VMs.ObjectCommand(s, "mks-ticket", "Get a ticket for a VM's console", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := nouns.VMs.Resolve(ctx, s, args[0])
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
		return kit.PrintObject(s.Out, consoleColumns, ticket)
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

var connectionColumns = []kit.Column[types.NetworkConnection]{
	{"Network", func(n types.NetworkConnection) string { return n.Network }},
	{"MAC Address", func(n types.NetworkConnection) string { return n.MACAddress }},
	{"IP Address", func(n types.NetworkConnection) string { return n.IPAddress }},
	{"Netmask", func(n types.NetworkConnection) string { return n.Netmask }},
	{"IsConnected", func(n types.NetworkConnection) string { return n.IsConnected }},
}

func vmNetworks(s *kit.Session) *cobra.Command {
	return nouns.VMs.ObjectCommand(s, "networks", "Show the network connections of a VM", func(ctx context.Context, api *client.Client, args []string) error {
		vm, err := nouns.VMs.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		return printConnections(ctx, s, api, vm)
	})
}

func printConnections(ctx context.Context, s *kit.Session, api *client.Client, vm kit.Ref) error {
	task, err := api.VMs.Networks(ctx, vm.ID)
	if err != nil {
		return err
	}
	done, err := s.Tasks.Follow(ctx, *task, vm.Name)
	if err != nil {
		return err
	}
	var networks types.VMNetworks
	if err := decodeResult(&done, &networks); err != nil {
		return err
	}
	return kit.PrintList(s.Out, connectionColumns, networks.NetworkConnections, nil)
}

func vmShow(s *kit.Session) *cobra.Command {
	return nouns.VMs.ObjectCommand(s, "show", "Show a VM", func(ctx context.Context, api *client.Client, args []string) error {
		v, err := nouns.VMs.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if s.Out.Format != kit.FormatBare {
			return nouns.VMs.Print(ctx, s, *v)
		}
		return errors.Join(kit.PrintScriptedVM(s.Out.W, v), printConnections(ctx, s, api, nouns.VMs.Ref(*v)))
	})
}

func vmSetMetadata(s *kit.Session) *cobra.Command {
	var text string
	c := nouns.VMs.UnscopedCommand(s, "set-metadata", "Replace the metadata of a VM", func(ctx context.Context, api *client.Client, args []string) error {
		if err := s.Prompt.Ask(kit.Question{Flag: "metadata", Prompt: "Metadata (name:value, …)", Value: &text}); err != nil {
			return err
		}
		metadata, err := parseVMMetadata(text)
		if err != nil {
			return err
		}
		return nouns.VMs.Change(ctx, s, args[0], func(id string) (*types.Task, error) { return api.VMs.SetMetadata(ctx, id, metadata) })
	})
	c.Example += " --metadata owner:ada,stage:test"
	c.Flags().StringVarP(&text, "metadata", "m", "", metadataUsage)
	return c
}

const metadataUsage = "`NAME:VALUE` pairs, comma separated, or a JSON object of strings"

// parseVMMetadata parses NAME:VALUE pairs, or a JSON object as Photon's clients send it.
func parseVMMetadata(text string) (map[string]string, error) {
	if strings.HasPrefix(strings.TrimSpace(text), "{") {
		return hostcmd.ParseMetadata(text)
	}
	return ParsePairs("metadata", text)
}

func vmSetTag(s *kit.Session) *cobra.Command {
	var tag string
	c := nouns.VMs.UnscopedCommand(s, "set-tag", "Add a tag to a VM", func(ctx context.Context, api *client.Client, args []string) error {
		if err := s.Prompt.Ask(kit.Question{Flag: "tag", Prompt: "Tag", Value: &tag}); err != nil {
			return err
		}
		return nouns.VMs.Change(ctx, s, args[0], func(id string) (*types.Task, error) { return api.VMs.AddTag(ctx, id, tag) })
	})
	c.Example += " --tag blue"
	c.Flags().StringVarP(&tag, "tag", "t", "", "`TAG` to add")
	return c
}
