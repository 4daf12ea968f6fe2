package nodeimage

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// The files in an OVA. Importers read it as a stream, and need them in this order.
const (
	ovaDescriptor = "node.ovf"
	ovaManifest   = "node.mf"
	ovaDisk       = "node-disk1.vmdk"
)

// ovaDiskMiB is the size of a node's root disk. vSphere cannot grow a linked clone, so with a
// smaller disk every node would need a full copy.
const ovaDiskMiB = 8192

func (b *builder) writeOVA(ctx context.Context, machine entry, dir string, _ *step) error {
	// VMDK has no adapter type for pvscsi; vSphere itself writes lsilogic.
	if err := b.convert(ctx, machine, dir, ovaDiskMiB, "-O", "vmdk", "-o", "subformat=streamOptimized,adapter_type=lsilogic,compat6", ovaDisk); err != nil {
		return err
	}
	disk, err1 := archive.Describe(filepath.Join(dir, ovaDisk), ovaDisk, archive.VMDK)
	template, err2 := embedded.ReadFile("machine/" + ovaDescriptor)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	descriptor := strings.NewReplacer(
		"${name}", "pleiad-"+strings.ToLower(b.options.Kind)+"-"+b.release.version,
		"${version}", b.release.version,
		"${disk}", ovaDisk,
		"${size}", strconv.FormatInt(disk.Size, 10),
		"${capacity}", strconv.Itoa(ovaDiskMiB),
	).Replace(string(template))
	manifest := fmt.Sprintf("SHA256(%s)= %x\nSHA256(%s)= %s\n", ovaDescriptor, sha256.Sum256([]byte(descriptor)), ovaDisk, disk.SHA256)
	if err := writeFiles(dir, map[string]string{ovaDescriptor: descriptor, ovaManifest: manifest}); err != nil {
		return err
	}
	return command{name: "tar", dir: dir, args: []string{
		"--create", "--format=ustar", "--remove-files", "--file", ovaFile, ovaDescriptor, ovaManifest, ovaDisk,
	}}.run(ctx)
}
