package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/internal/sbom"
)

// sbomStage is part of the SBOM's cache key. Raise it when a change to this file or to package sbom
// changes the document.
const sbomStage = 2

// The SBOM is the payload sbomDir/sbomFile.
const (
	sbomDir  = "sbom"
	sbomFile = "sbom.cdx.json"
)

// sbomPayload lists the software of an image, and links the list into dir. machine is zero for an
// image without a disk.
func sbomPayload(ctx context.Context, b *builder, m archive.Manifest, node, machine entry, dir string) (archive.Payload, error) {
	inputs := []any{sbomStage, node.ID, machine.ID, b.agentSum, b.options.AgentVersion, m.Kind, m.Components}
	e, err := b.stage("sbom", "list of the software", inputs, func(dir string, _ *step) error {
		list, err := listSoftware(ctx, m, node, machine)
		if err != nil {
			return err
		}
		list.AddApplication(path.Base(agentPath), b.options.AgentVersion)
		list.AddProgram(b.agentFile)
		for _, l := range b.release.locked() { // the node's ID depends on them
			list.AddLibrary(l.Package.Type, l.Package.Name, l.Package.Version)
		}
		f, err := os.Create(filepath.Join(dir, sbomFile))
		if err != nil {
			return err
		}
		return errors.Join(list.Write(f, "pleiad-node-"+strings.ToLower(m.Kind), m.Version), f.Close())
	})
	if err != nil {
		return archive.Payload{}, err
	}
	if err := os.Symlink(e.dir, filepath.Join(dir, sbomDir)); err != nil {
		return archive.Payload{}, err
	}
	return archive.Describe(e.path(sbomFile), path.Join(sbomDir, sbomFile), archive.SBOM)
}

func listSoftware(ctx context.Context, m archive.Manifest, node, machine entry) (*sbom.List, error) {
	list := new(sbom.List)
	for name, version := range m.Components {
		switch ext := path.Ext(name); {
		case ext == ".license", name == "debian": // the tree names the system
		case ext == ".image":
			list.AddContainer(version)
		default:
			list.AddApplication(name, version)
		}
	}
	if machine.ID != "" { // it adds the kernel and the boot loader
		root := fmt.Sprintf("%s?offset=%d", rawDisk, rootOffsetMiB<<20)
		status, err := command{name: "debugfs", args: []string{"-R", "cat /var/lib/dpkg/status", root}, dir: machine.dir}.output(ctx)
		if err != nil {
			return nil, err
		}
		if status == "" { // debugfs succeeds even then
			return nil, errors.New("cannot read the list of packages on the disk")
		}
		list.AddDebianStatus(status, node.path("rootfs"))
	}
	return list, list.AddTree(ctx, node.path("rootfs"))
}
