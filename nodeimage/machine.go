package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// machineStage is part of the disk's cache key. Raise it when a change to this file changes
// the disk.
const machineStage = 1

const (
	rawDisk = "disk.raw"
	// diskMiB is the size of the disk, and so the smallest root disk that a VM can have.
	diskMiB = 4096
	// rootOffsetMiB is where the root partition starts, after those of the boot loaders.
	rootOffsetMiB = 40
)

// machineFiles returns the files that all VMs need, and those of a folder below machine.
func machineFiles(folder string) (map[string]string, error) {
	shared, err1 := fs.Sub(embedded, "machine")
	own, err2 := fs.Sub(embedded, "machine/"+folder)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	return recipeFiles(shared, own)
}

// diskContent is what a bootable disk adds to the node's root file system.
type diskContent struct {
	Files    map[string]string
	Packages []string
	// Scripts run next to the root file system.
	Scripts map[string]string
}

// contentOfDisk returns that for VMs, or that for physical machines, which boots more slowly.
func contentOfDisk(hardware bool) (diskContent, error) {
	c := diskContent{Packages: append([]string{"tiny-initramfs"}, clientPackages...), Scripts: map[string]string{}}
	for _, name := range []string{"machine/disk/install.sh", "machine/disk/assemble.sh", clientsScript} {
		script, err := embedded.ReadFile(name)
		if err != nil {
			return c, err
		}
		c.Scripts[path.Base(name)] = string(script)
	}

	var err error
	if c.Files, err = machineFiles("disk"); err != nil || !hardware {
		return c, err
	}

	own, err := machineFiles("hardware")
	maps.Copy(c.Files, own)
	delete(c.Files, "etc/dpkg/dpkg.cfg.d/10-virtual-hardware")
	delete(c.Files, "etc/tiny-initramfs/tiny-initramfs.conf")
	c.Packages = append([]string{"grub-efi-amd64-signed", "initramfs-tools", "mdadm", "shim-signed", "zstd"}, clientPackages...)

	return c, err
}

// machine builds a bootable disk from the node's root file system, without the agent.
func (b *builder) machine(ctx context.Context, node entry) (entry, error) {
	content, err := contentOfDisk(b.options.Hardware)
	if err != nil {
		return entry{}, err
	}

	stage := "machine"
	if b.options.Hardware {
		stage = "hardware"
	}
	if b.options.Refresh { // there may be a new kernel even if the base has not changed
		if err := b.cache.drop(b.stageName(stage)); err != nil {
			return entry{}, err
		}
	}

	return b.stage(stage, "disk with kernel and boot loader", []any{machineStage, node.ID, content}, func(dir string, step *step) error {
		sources, err := b.sources(ctx)
		if err != nil {
			return err
		}
		work := filepath.Join(dir, "work")
		content.Scripts["sources.list"] = strings.Join(sources, "\n") + "\n"
		if err := writeFiles(work, content.Scripts); err != nil {
			return err
		}
		if err := (command{name: "cp", args: []string{"-a", "--reflink=auto", node.path("rootfs"), work}}).run(ctx); err != nil {
			return err
		}
		if err := writeFiles(filepath.Join(work, "rootfs"), content.Files); err != nil {
			return err
		}
		progress := &bootstrapProgress{step: step, phase: "installing packages"}
		step.phase(progress.phase)
		install := append([]string{"--mount", "sh", "install.sh"}, content.Packages...)
		if err := (command{name: "unshare", args: install, dir: work, line: progress.line}).run(ctx); err != nil {
			return err
		}
		step.phase("writing the disk")
		if err := (command{name: "sh", args: []string{"assemble.sh", strconv.Itoa(diskMiB), strconv.Itoa(rootOffsetMiB)}, dir: work}).run(ctx); err != nil {
			return err
		}
		return errors.Join(os.Rename(filepath.Join(work, rawDisk), filepath.Join(dir, rawDisk)), removeTree(work))
	})
}

// convert adds the agent to a copy of the machine's disk, extends it, and converts it with qemu-img.
func (b *builder) convert(ctx context.Context, machine entry, dir string, sizeMiB int64, args ...string) error {
	raw, agent := filepath.Join(dir, rawDisk), filepath.Join(dir, "agent")
	// debugfs cannot quote every path, so it gets relative ones.
	if err := os.Symlink(b.agentFile, agent); err != nil {
		return err
	}
	root := fmt.Sprintf("%s?offset=%d", rawDisk, rootOffsetMiB<<20)
	script := fmt.Sprintf("cd /%s\nwrite agent %s\nset_inode_field %[2]s mode 0100755\n", filepath.Dir(agentPath), filepath.Base(agentPath))
	for _, c := range []command{
		{name: "cp", args: []string{"--reflink=auto", machine.path(rawDisk), raw}},
		{name: "debugfs", args: []string{"-w", "-f", "-", root}, dir: dir, stdin: strings.NewReader(script)},
	} {
		if err := c.run(ctx); err != nil {
			return err
		}
	}
	if err := b.verifyAgent(ctx, command{name: "debugfs", args: []string{"-R", "cat /" + agentPath, root}, dir: dir}); err != nil {
		return err
	}
	if err := os.Truncate(raw, sizeMiB<<20); err != nil {
		return err
	}
	err := command{name: "qemu-img", args: append([]string{"convert", "-f", "raw", rawDisk}, args...), dir: dir}.run(ctx)
	return errors.Join(err, os.Remove(raw), os.Remove(agent))
}

// writeQCOW2 compresses with zstd, because VMs decompress their backing file as they read it.
func (b *builder) writeQCOW2(ctx context.Context, machine entry, dir string, _ *step) error {
	return b.convert(ctx, machine, dir, diskMiB, "-O", "qcow2", "-c", "-o", "compression_type=zstd", qcow2File)
}
