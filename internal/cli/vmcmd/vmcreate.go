package vmcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userdata"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// vmFlags are the flags of "vm create" that need parsing.
type vmFlags struct {
	image, disks, bootFlavor, environment, affinities, antiAffinities, networks, tags, metadata string

	userData, sshKey string
}

func vmCreate(s *kit.Session) *cobra.Command {
	var spec types.VMCreateSpec
	var flags vmFlags
	c := &cobra.Command{
		Use: "create", Short: "Create a VM", Args: kit.Args(0, 0),
		Long: `Create a VM. Start it with "pleiad vm start".

--disks lists the disks of the VM. "NAME FLAVOR boot=true" is the disk that it boots from,
"NAME FLAVOR GB" an empty one. The boot disk has 8 GB unless you write "NAME FLAVOR GB boot=true".
The disks are deleted with the VM. Use a persistent disk for data that must outlive it: see
"pleiad disk create" and "pleiad vm attach-disk".`,
		Example: `  pleiad vm create --name web-1 --flavor small --image debian-12 --boot-disk-flavor ssd
  pleiad vm create --name db-1 --flavor large --image debian-12 --disks 'root ssd 40 boot=true, scratch ssd 20'`,
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			project, err := s.Scope.Project(ctx)
			if err != nil {
				return err
			}
			questions := []kit.Question{
				{Flag: "name", Prompt: "VM name", Value: &spec.Name},
				{Flag: "flavor", Prompt: "VM flavor", Value: &spec.Flavor},
				{Flag: "image", Prompt: "Image (id or name)", Value: &flags.image},
			}
			if flags.bootFlavor == "" {
				questions = append(questions, kit.Question{Flag: "disks", Prompt: "Disks (name flavor boot=true, name flavor GB, …)", Value: &flags.disks})
			}
			if err := s.Prompt.Ask(questions...); err != nil {
				return err
			}
			if err := flags.fill(ctx, s, &spec); err != nil {
				return err
			}
			task, err := api.VMs.Create(ctx, project.ID, spec)
			if err != nil {
				return err
			}
			return nouns.VMs.Finish(ctx, s, task, spec.Name)
		}),
	}
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the VM")
		f.StringVarP(&spec.Flavor, "flavor", "f", "", "`FLAVOR` of the VM")
		f.StringVarP(&flags.image, "image", "i", "", "`ID|NAME` of the image that the VM boots from")
		f.StringVarP(&flags.bootFlavor, "boot-disk-flavor", "b", "", "`FLAVOR` of the boot disk, unless --disks has one")
		f.StringVarP(&flags.disks, "disks", "d", "", "`DISKS`, comma separated: \"NAME FLAVOR [GB] boot=true\" or \"NAME FLAVOR GB\"")
		f.StringVarP(&flags.networks, "networks", "w", "", "`SUBNETS`, comma separated, one for each network interface (default: the default subnet)")
		f.StringVar(&spec.AllowedSources, "allowed-sources", "", "`LIST` of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none")
		kit.ProtectionFlag(f, &spec.DeletionProtection, "VM")
	})
	kit.FlagGroup(c, "Configuration of the guest", func(f *pflag.FlagSet) {
		f.StringVar(&flags.userData, "user-data", "", "`FILE` with user data for cloud-init, as text or compressed with gzip")
		f.StringVar(&flags.sshKey, "ssh-key", "", "`FILE` with public SSH keys for the image's default user, instead of --user-data")
		f.StringVarP(&flags.environment, "environment", "e", "", "environment variables as `NAME:VALUE` pairs, comma separated")
	})
	kit.FlagGroup(c, "Labels", func(f *pflag.FlagSet) {
		f.StringVar(&flags.tags, "tags", "", "`TAGS`, comma separated")
		f.StringVar(&flags.metadata, "metadata", "", metadataUsage)
	})
	kit.FlagGroup(c, "Placement", func(f *pflag.FlagSet) {
		f.StringVarP(&flags.affinities, "affinities", "a", "", "what the VM must be close to, as `KIND:ID` pairs, comma separated; KIND is disk, datastore, host, portGroup or availabilityZone")
		f.StringVar(&flags.antiAffinities, "anti-affinities", "", "what the VM must be apart from, as `KIND:ID` pairs, comma separated; KIND is vm, host or availabilityZone")
	})
	s.Scope.AddFlags(c, kit.InProject)
	nouns.Images.CompleteFlag(s, c, "image")
	return c
}

// fill parses the flags into a spec.
func (f vmFlags) fill(ctx context.Context, s *kit.Session, spec *types.VMCreateSpec) error {
	image, err := nouns.Images.Resolve(ctx, s, f.image)
	if err != nil {
		return err
	}
	spec.SourceImageID = image.ID
	if spec.AttachedDisks, err = ParseDisks(f.disks); err != nil {
		return err
	}
	if f.bootFlavor != "" {
		spec.AttachedDisks = append([]types.AttachedDiskCreateSpec{
			{Name: "boot-disk", Kind: types.FlavorEphemeralDisk, Flavor: f.bootFlavor, BootDisk: true}}, spec.AttachedDisks...)
	}
	if spec.Environment, err = ParsePairs("environment", f.environment); err != nil {
		return err
	}
	if spec.Affinities, err = ParseLocalities("affinities", f.affinities); err != nil {
		return err
	}
	if spec.AntiAffinities, err = ParseLocalities("anti-affinities", f.antiAffinities); err != nil {
		return err
	}
	for _, wanted := range kit.SplitList(f.networks) {
		subnet, err := nouns.Subnets.Resolve(ctx, s, wanted)
		if err != nil {
			return err
		}
		spec.Subnets = append(spec.Subnets, subnet.ID)
	}
	spec.Tags = kit.SplitList(f.tags)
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
		return "", kit.Usagef("--ssh-key and --user-data cannot be combined; list the keys under ssh_authorized_keys in the user data")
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

// ParseDisks parses --disks.
func ParseDisks(text string) ([]types.AttachedDiskCreateSpec, error) {
	var disks []types.AttachedDiskCreateSpec
	for _, item := range kit.SplitList(text) {
		disk, err := parseDisk(item)
		if err != nil {
			return nil, err
		}
		disks = append(disks, disk)
	}
	return disks, nil
}

func parseDisk(text string) (disk types.AttachedDiskCreateSpec, err error) {
	malformed := kit.Usagef("--disks: each must be NAME FLAVOR [GB] boot=true, or NAME FLAVOR GB (was %q)", text)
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
		return disk, kit.Usagef("--disks: the third word must be boot=true, or a whole number of GB (was %q)", words[2])
	}
	disk.CapacityGB = int(gigabytes)
	return disk, nil
}

// ParsePairs parses NAME:VALUE pairs. A value may contain colons.
func ParsePairs(flag, text string) (map[string]string, error) {
	pairs, err := input.Pairs(text, ":")
	if err != nil {
		return nil, kit.Usagef("--%s: %w", flag, err)
	}
	return pairs, nil
}

// ParseLocalities parses KIND:ID pairs.
func ParseLocalities(flag, text string) ([]types.LocalitySpec, error) {
	var all []types.LocalitySpec
	for _, item := range kit.SplitList(text) {
		kind, id, ok := strings.Cut(item, ":")
		if !ok || kind == "" || id == "" {
			return nil, kit.Usagef("--%s: each must be KIND:ID (was %q)", flag, item)
		}
		all = append(all, types.LocalitySpec{Kind: kind, ID: id})
	}
	return all, nil
}
