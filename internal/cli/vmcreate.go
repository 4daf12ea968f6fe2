package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userdata"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// vmFlags are the flags of "vm create" that need parsing.
type vmFlags struct {
	image, disks, bootFlavor, environment, affinities, antiAffinities, networks, tags, metadata string

	userData, sshKey string
}

func vmCreate(s *session) *cobra.Command {
	var spec types.VMCreateSpec
	var flags vmFlags
	c := &cobra.Command{
		Use: "create", Short: "Create a VM", Args: args(0, 0),
		Long: `Create a VM. Start it with "pleiad vm start".

--disks lists the disks of the VM. "NAME FLAVOR boot=true" is the disk that it boots from,
"NAME FLAVOR GB" an empty one. The boot disk has 8 GB unless you write "NAME FLAVOR GB boot=true".
The disks are deleted with the VM. Use a persistent disk for data that must outlive it: see
"pleiad disk create" and "pleiad vm attach-disk".`,
		Example: `  pleiad vm create --name web-1 --flavor small --image debian-12 --boot-disk-flavor ssd
  pleiad vm create --name db-1 --flavor large --image debian-12 --disks 'root ssd 40 boot=true, scratch ssd 20'`,
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			project, err := s.scope.project(ctx)
			if err != nil {
				return err
			}
			questions := []question{
				{flag: "name", prompt: "VM name", value: &spec.Name},
				{flag: "flavor", prompt: "VM flavor", value: &spec.Flavor},
				{flag: "image", prompt: "Image (id or name)", value: &flags.image},
			}
			if flags.bootFlavor == "" {
				questions = append(questions, question{flag: "disks", prompt: "Disks (name flavor boot=true, name flavor GB, …)", value: &flags.disks})
			}
			if err := s.prompt.ask(questions...); err != nil {
				return err
			}
			if err := flags.fill(ctx, s, &spec); err != nil {
				return err
			}
			task, err := api.VMs.Create(ctx, project.ID, spec)
			if err != nil {
				return err
			}
			return vms.finish(ctx, s, task, spec.Name)
		}),
	}
	flagGroup(c, ownFlags, func(f *pflag.FlagSet) {
		f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the VM")
		f.StringVarP(&spec.Flavor, "flavor", "f", "", "`FLAVOR` of the VM")
		f.StringVarP(&flags.image, "image", "i", "", "`ID|NAME` of the image that the VM boots from")
		f.StringVarP(&flags.bootFlavor, "boot-disk-flavor", "b", "", "`FLAVOR` of the boot disk, unless --disks has one")
		f.StringVarP(&flags.disks, "disks", "d", "", "`DISKS`, comma separated: \"NAME FLAVOR [GB] boot=true\" or \"NAME FLAVOR GB\"")
		f.StringVarP(&flags.networks, "networks", "w", "", "`SUBNETS`, comma separated, one for each network interface (default: the default subnet)")
		f.StringVar(&spec.AllowedSources, "allowed-sources", "", "`LIST` of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none")
		protectionFlag(f, &spec.DeletionProtection, "VM")
	})
	flagGroup(c, "Configuration of the guest", func(f *pflag.FlagSet) {
		f.StringVar(&flags.userData, "user-data", "", "`FILE` with user data for cloud-init, as text or compressed with gzip")
		f.StringVar(&flags.sshKey, "ssh-key", "", "`FILE` with public SSH keys for the image's default user, instead of --user-data")
		f.StringVarP(&flags.environment, "environment", "e", "", "environment variables as `NAME:VALUE` pairs, comma separated")
	})
	flagGroup(c, "Labels", func(f *pflag.FlagSet) {
		f.StringVar(&flags.tags, "tags", "", "`TAGS`, comma separated")
		f.StringVar(&flags.metadata, "metadata", "", metadataUsage)
	})
	flagGroup(c, "Placement", func(f *pflag.FlagSet) {
		f.StringVarP(&flags.affinities, "affinities", "a", "", "what the VM must be close to, as `KIND:ID` pairs, comma separated; KIND is disk, datastore, host, portGroup or availabilityZone")
		f.StringVar(&flags.antiAffinities, "anti-affinities", "", "what the VM must be apart from, as `KIND:ID` pairs, comma separated; KIND is vm, host or availabilityZone")
	})
	s.scope.addFlags(c, inProject)
	images.completeFlag(s, c, "image")
	return c
}

// fill parses the flags into a spec.
func (f vmFlags) fill(ctx context.Context, s *session, spec *types.VMCreateSpec) error {
	image, err := images.resolve(ctx, s, f.image)
	if err != nil {
		return err
	}
	spec.SourceImageID = image.ID
	if spec.AttachedDisks, err = parseDisks(f.disks); err != nil {
		return err
	}
	if f.bootFlavor != "" {
		spec.AttachedDisks = append([]types.AttachedDiskCreateSpec{
			{Name: "boot-disk", Kind: types.FlavorEphemeralDisk, Flavor: f.bootFlavor, BootDisk: true}}, spec.AttachedDisks...)
	}
	if spec.Environment, err = parsePairs("environment", f.environment); err != nil {
		return err
	}
	if spec.Affinities, err = parseLocalities("affinities", f.affinities); err != nil {
		return err
	}
	if spec.AntiAffinities, err = parseLocalities("anti-affinities", f.antiAffinities); err != nil {
		return err
	}
	for _, wanted := range splitList(f.networks) {
		subnet, err := subnets.resolve(ctx, s, wanted)
		if err != nil {
			return err
		}
		spec.Subnets = append(spec.Subnets, subnet.ID)
	}
	spec.Tags = splitList(f.tags)
	if spec.Metadata, err = parseVMMetadata(f.metadata); err != nil {
		return err
	}
	spec.UserData, err = f.readUserData()
	return err
}

// readUserData reads the file of --user-data or --ssh-key.
func (f vmFlags) readUserData() (string, error) {
	path, read := f.userData, userdata.Read
	switch {
	case f.userData != "" && f.sshKey != "":
		return "", usagef("--ssh-key and --user-data cannot be combined; list the keys under ssh_authorized_keys in the user data")
	case f.sshKey != "":
		path, read = f.sshKey, userdata.FromKeys
	case path == "":
		return "", nil
	}
	data, err := userfile.Read(path, userfile.Small)
	if err != nil {
		return "", err
	}
	text, err := read(data)
	if err == nil && strings.TrimSpace(text) == "" {
		err = errors.New("the file is empty; check that it is the right one, or leave out --user-data")
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// parseDisks parses --disks.
func parseDisks(text string) ([]types.AttachedDiskCreateSpec, error) {
	var disks []types.AttachedDiskCreateSpec
	for _, item := range splitList(text) {
		disk, err := parseDisk(item)
		if err != nil {
			return nil, err
		}
		disks = append(disks, disk)
	}
	return disks, nil
}

func parseDisk(text string) (disk types.AttachedDiskCreateSpec, err error) {
	malformed := usagef("--disks: each must be NAME FLAVOR [GB] boot=true, or NAME FLAVOR GB (was %q)", text)
	words := strings.Fields(text)
	if len(words) < 3 {
		return disk, malformed
	}
	disk = types.AttachedDiskCreateSpec{Name: words[0], Flavor: words[1], Kind: types.FlavorEphemeralDisk}
	size := words[2:]
	if value, ok := strings.CutPrefix(strings.ToLower(size[len(size)-1]), "boot="); ok {
		if disk.BootDisk, err = input.Bool(value); err != nil {
			return disk, malformed
		}
		size = size[:len(size)-1]
	}
	if disk.BootDisk && len(size) == 0 {
		return disk, nil
	}
	gigabytes, err := input.Gigabytes(strings.Join(size, " "))
	if err != nil || gigabytes < 1 {
		return disk, usagef("--disks: the third word must be boot=true, or a whole number of GB (was %q)", words[2])
	}
	disk.CapacityGB = int(gigabytes)
	return disk, nil
}

// parsePairs parses NAME:VALUE pairs. A value may contain colons.
func parsePairs(flag, text string) (map[string]string, error) {
	pairs, err := input.Pairs(text, ":")
	if err != nil {
		return nil, usagef("--%s: %w", flag, err)
	}
	return pairs, nil
}

// parseLocalities parses KIND:ID pairs.
func parseLocalities(flag, text string) ([]types.LocalitySpec, error) {
	var all []types.LocalitySpec
	for _, item := range splitList(text) {
		kind, id, ok := strings.Cut(item, ":")
		if !ok || kind == "" || id == "" {
			return nil, usagef("--%s: each must be KIND:ID (was %q)", flag, item)
		}
		all = append(all, types.LocalitySpec{Kind: kind, ID: id})
	}
	return all, nil
}
