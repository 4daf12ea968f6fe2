package nodeimage

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// containerOnly is the file of a node that would hide a VM's devices from udev.
const containerOnly = "etc/systemd/system/systemd-udev-trigger.service.d/10-net-only.conf"

// writeDeb writes a Debian package with everything that the node adds to its base system.
func (b *builder) writeDeb(ctx context.Context, node entry) (Result, error) {
	return b.packDeb(ctx, func(root string) error {
		copied, err := b.debContent()
		if err != nil {
			return err
		}
		args := append([]string{"-a", "--link", "--parents", "--target-directory", root}, copied...)
		if err := (command{name: "cp", args: args, dir: node.path("rootfs")}).run(ctx); err != nil {
			return err
		}
		var extra debExtras
		if x := b.extension; x != nil {
			if extra, err = x.addToDeb(root, x.system, x.sources, x.folder.Files); err != nil {
				return err
			}
		}
		if slices.Contains(copied, containerdStore) {
			extra.store = containerdStore
		}
		return b.writeDebControl(root, extra)
	})
}

// packDeb writes a Debian package with the agent, and with what fill writes under root.
func (b *builder) packDeb(ctx context.Context, fill func(root string) error) (res Result, err error) {
	res = Result{Path: b.options.Output, Manifest: b.release.manifest(b.options.Kind, b.arch)}
	step := b.report.start("package", res.Path)
	defer func() { step.end(entry{Size: res.Size}, false, err) }()
	root, err := b.cache.temp("deb-")
	if err != nil {
		return res, err
	}
	defer func() { err = errors.Join(err, removeTree(root)) }()
	if err := errors.Join(os.Chmod(root, 0o755), fill(root)); err != nil {
		return res, err
	}
	if err := (command{name: "install", args: []string{"-D", b.agentFile, filepath.Join(root, agentPath)}}).run(ctx); err != nil {
		return res, err
	}
	res.Size, err = replaceFile(res.Path, func(f *os.File) error {
		return command{name: "dpkg-deb", args: []string{"-Zzstd", "-z3", "--build", root, f.Name()}}.run(ctx)
	})
	return res, err
}

// debContent returns the paths that the package takes from the node.
func (b *builder) debContent() (copied []string, err error) {
	r := b.release.recipe
	files, err := recipeFiles(r.common, r.files)
	if err != nil {
		return nil, err
	}
	delete(files, containerOnly)
	copied = slices.Sorted(maps.Keys(files))
	for _, c := range b.release.components {
		for _, bin := range c.Binaries {
			if bin.Node != "" {
				copied = append(copied, bin.Node)
			}
		}
	}
	if len(r.addOns) > 0 {
		copied = append(copied, addOnsPath)
	}
	if len(r.Images) > 0 {
		copied = append(copied, containerdStore)
	}
	return copied, nil
}

// debExtras is what only some packages have.
type debExtras struct {
	store             string   // the path of containerd's store
	depends, replaces []string // packages
	disabled          []string // units that the dependencies enable and start
	setup             []string // shell commands
}

// writeDebControl writes the package's control files, and the files that all VMs need.
func (b *builder) writeDebControl(root string, extra debExtras) error {
	r := b.release.recipe
	files, err := machineFiles("deb")
	if err != nil {
		return err
	}
	conflicts := slices.DeleteFunc([]string{"pleiad-node", "containerd.io", "kubeadm", "kubelet"}, func(name string) bool {
		return slices.Contains(extra.depends, name)
	})
	variables := strings.NewReplacer(
		"${kind}", strings.ReplaceAll(strings.ToLower(b.options.Kind), "_", "-"),
		"${version}", strings.TrimPrefix(b.release.version, "v"),
		"${architecture}", b.arch,
		"${depends}", strings.Join(slices.Concat(r.Base.Packages, extra.depends), ", "),
		"${conflicts}", strings.Join(conflicts, ", "),
		"${replaces}", strings.Join(extra.replaces, ", "),
		"${directories}", join(r.Directories),
		"${units}", join(r.Units),
		"${disabled}", join(slices.Concat(r.Disabled, extra.disabled)),
		"${started}", join(extra.disabled),
		"${setup}", strings.Join(extra.setup, "\n\t"),
		"${store}", extra.store,
	)
	for name, content := range files {
		files[name] = variables.Replace(content)
	}
	return writeFiles(root, files)
}
