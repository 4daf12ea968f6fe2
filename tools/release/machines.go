package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
)

const (
	machineDir     = "deploy/machine/"
	machinePackage = "./cmd/pleiad-machine"
)

// machineProgram is compiled together with the programs for nodes.
func (r *release) machineProgram(arch string) string {
	return filepath.Join(r.work, "node-"+arch, filepath.Base(machinePackage))
}

// packMachines writes the package for operators' own machines, which run Debian or Ubuntu.
func (r *release) packMachines(context.Context) error {
	for _, platform := range r.platforms {
		if arch, isLinux := strings.CutPrefix(platform, "linux/"); isLinux && slices.Contains(r.formats, "deb") {
			if err := r.packMachine(arch); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *release) packMachine(arch string) error {
	info := r.packageInfo("pleiad-machine", arch, "Lets Pleiad run a cluster node on this machine\n"+
		"After 'pleiad-machine join' and an operator's approval, the machine serves as a\nnode of any kind of cluster. It calls the servers, and listens on no port.")
	info.Depends = []string{"systemd", "iproute2", "kmod", "squashfs-tools (>= 1:4.5)"}
	info.Scripts = nfpm.Scripts{PostInstall: machineDir + "postinstall.sh", PreRemove: machineDir + "preremove.sh"}
	for _, f := range []file{
		{r.machineProgram(arch), "bin/pleiad-machine", true},
		{source: machineDir + "pleiad-machine.service", name: "lib/systemd/system/pleiad-machine.service"},
		{source: machineDir + "pleiad-node.service", name: "lib/systemd/system/pleiad-node.service"},
		{source: machineDir + "10-pleiad-containers.link", name: "lib/systemd/network/10-pleiad-containers.link"},
		{source: packageDir + "copyright", name: "share/doc/pleiad-machine/copyright"},
		{source: r.licensesFile(), name: "share/doc/pleiad-machine/" + licensesName},
	} {
		info.Contents = append(info.Contents, &files.Content{
			Source: f.source, Destination: "/usr/" + f.name, Type: files.TypeFile, FileInfo: &files.ContentFileInfo{Mode: f.mode(), MTime: r.date},
		})
	}
	var out bytes.Buffer
	info = nfpm.WithDefaults(info)
	name := deb.Default.ConventionalFileName(info)
	if err := deb.Default.Package(info, &out); err != nil {
		return err
	}
	r.machinePackages = append(r.machinePackages, download{"linux", arch, name, out.Len(), fmt.Sprintf("%x", sha256.Sum256(out.Bytes()))})
	return write(filepath.Join(r.out, name), out.Bytes())
}
