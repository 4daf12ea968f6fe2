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
func (b *builder) writeDeb(ctx context.Context, node entry) (res Result, err error) {
	res = Result{Path: b.options.Output, Manifest: b.release.manifest(b.options.Kind, b.arch)}
	step := b.report.start("package", res.Path)
	defer func() { step.end(entry{Size: res.Size}, false, err) }()
	copied, written, err := b.debContent()
	if err != nil {
		return res, err
	}
	root, err := b.cache.temp("deb-")
	if err != nil {
		return res, err
	}
	defer func() { err = errors.Join(err, removeTree(root)) }()
	for _, c := range []command{
		{name: "cp", args: append([]string{"-a", "--link", "--parents", "--target-directory", root}, copied...), dir: node.path("rootfs")},
		{name: "install", args: []string{"-D", b.agentFile, filepath.Join(root, agentPath)}},
	} {
		if err := c.run(ctx); err != nil {
			return res, err
		}
	}
	if err := errors.Join(writeFiles(root, written), os.Chmod(root, 0o755)); err != nil {
		return res, err
	}
	res.Size, err = replaceFile(res.Path, func(f *os.File) error {
		return command{name: "dpkg-deb", args: []string{"-Zzstd", "-z3", "--build", root, f.Name()}}.run(ctx)
	})
	return res, err
}

// debContent returns the paths that the package takes from the node, and its other files.
func (b *builder) debContent() (copied []string, written map[string]string, err error) {
	r := b.release.recipe
	files, err1 := recipeFiles(r.common, r.files)
	written, err2 := machineFiles("deb")
	if err := errors.Join(err1, err2); err != nil {
		return nil, nil, err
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
	var store string
	if len(r.Images) > 0 {
		store, copied = containerdStore, append(copied, containerdStore)
	}
	variables := strings.NewReplacer(
		"${kind}", strings.ToLower(b.options.Kind),
		"${version}", strings.TrimPrefix(b.release.version, "v"),
		"${architecture}", b.arch,
		"${depends}", strings.Join(r.Base.Packages, ", "),
		"${directories}", join(r.Directories),
		"${units}", join(r.Units),
		"${disabled}", join(r.Disabled),
		"${store}", store,
	)
	for name, content := range written {
		written[name] = variables.Replace(content)
	}
	return copied, written, nil
}
