package nodeimage

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// payloadStage is part of the payloads' cache keys. Raise it when a change to a format's
// write function or to node.ovf changes the payloads.
const payloadStage = 2

// agentPath is the path of the agent's binary in a node.
const agentPath = "usr/local/bin/pleiad-agent"

// Formats of node images.
const (
	LXD   = "lxd"
	QCOW2 = "qcow2"
	OVA   = "ova"
	// Deb is a Debian package that turns another system into a node image. It is a file of its
	// own, while the other formats share an archive.
	Deb = "deb"
)

// Formats lists all formats.
var Formats = []string{LXD, QCOW2, OVA, Deb}

const (
	metadataFile = "metadata.tar.gz"
	squashfsFile = "rootfs.squashfs"
	qcow2File    = "node.qcow2"
	ovaFile      = "node.ova"
	// partFile is the cached part of the manifest that describes one format.
	partFile = "part.json"
)

// format says how to build the payloads for one type of host.
type format struct {
	detail string
	// bootable formats start from the machine's disk instead of the node's root file system.
	bootable bool
	write    func(b *builder, ctx context.Context, from entry, dir string, step *step) error
	files    map[string]archive.Format
}

var formats = map[string]format{
	LXD:   {"image for LXD", false, (*builder).writeLXD, map[string]archive.Format{metadataFile: archive.LXDMetadata, squashfsFile: archive.LXDSquashfs}},
	QCOW2: {"disk for KVM", true, (*builder).writeQCOW2, map[string]archive.Format{qcow2File: archive.QCOW2}},
	OVA:   {"appliance for vSphere", true, (*builder).writeOVA, map[string]archive.Format{ovaFile: archive.OVA}},
}

func anyBootable(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return formats[name].bootable })
}

// chooseFormats validates the requested formats, and returns them in the order of Formats.
func chooseFormats(names []string, arch string) ([]string, error) {
	for _, name := range names {
		if !slices.Contains(Formats, name) {
			return nil, fmt.Errorf("unknown format %q, available: %s", name, strings.Join(Formats, ", "))
		}
	}
	chosen := slices.DeleteFunc(slices.Clone(Formats), func(name string) bool { return !slices.Contains(names, name) })
	switch {
	case len(chosen) == 0:
		return []string{LXD}, nil
	case len(chosen) > 1 && slices.Contains(chosen, Deb):
		return nil, errors.New("format deb is a file of its own: build it separately")
	case anyBootable(chosen) && arch != "amd64":
		return nil, fmt.Errorf("formats qcow2 and ova need an amd64 machine, this one is %s", arch)
	}
	return chosen, nil
}

// payloads builds all formats in parallel, links them into dir, and returns their manifest.
func (b *builder) payloads(ctx context.Context, node entry, dir string) (archive.Manifest, error) {
	group, gctx := errgroup.WithContext(ctx)
	machine := sync.OnceValues(func() (entry, error) { return b.machine(gctx, node) })
	parts := make([]archive.Manifest, len(b.options.Formats))
	for i, name := range b.options.Formats {
		group.Go(func() (err error) {
			from := node
			if formats[name].bootable {
				if from, err = machine(); err != nil {
					return err
				}
			}
			e, err := b.payload(gctx, name, from)
			if err != nil {
				return err
			}
			data, err := os.ReadFile(e.path(partFile))
			if err != nil {
				return err
			}
			return errors.Join(json.Unmarshal(data, &parts[i]), os.Symlink(e.dir, filepath.Join(dir, name)))
		})
	}
	if err := group.Wait(); err != nil {
		return archive.Manifest{}, err
	}
	m := b.release.manifest(b.options.Kind, b.arch)
	for _, part := range parts {
		m.Payloads = append(m.Payloads, part.Payloads...)
		if part.Created.After(m.Created) {
			m.Created = part.Created
		}
	}
	var disk entry
	if anyBootable(b.options.Formats) {
		disk, _ = machine() // its payloads have been built
	}
	list, err := sbomPayload(ctx, b, m, node, disk, dir)
	m.Payloads = append(m.Payloads, list)
	return m, err
}

// payload builds the files of one format. This stage adds the agent.
func (b *builder) payload(ctx context.Context, name string, from entry) (entry, error) {
	f := formats[name]
	return b.stage(name, f.detail, []any{payloadStage, from.ID, b.agentSum, b.options.Kind}, func(dir string, step *step) error {
		if err := f.write(b, ctx, from, dir, step); err != nil {
			return err
		}
		part := archive.Manifest{Created: time.Now().UTC().Truncate(time.Second)}
		for _, file := range slices.Sorted(maps.Keys(f.files)) {
			p, err := archive.Describe(filepath.Join(dir, file), path.Join(name, file), f.files[file])
			if err != nil {
				return err
			}
			part.Payloads = append(part.Payloads, p)
		}
		data, err := json.Marshal(part)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, partFile), data, 0o644)
	})
}

// verifyAgent runs a command that prints the agent in an image, and compares the checksum.
// mksquashfs and debugfs succeed even if they could not add it.
func (b *builder) verifyAgent(ctx context.Context, cat command) error {
	sum := sha256.New()
	cat.stdout = sum
	if err := cat.run(ctx); err != nil {
		return err
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != b.agentSum {
		return fmt.Errorf("the agent in the image has SHA-256 %s, want %s: check that the disk is not full", got, b.agentSum)
	}
	return nil
}

// compileAgent builds the agent. It changes more often than the rest of a node, so it goes into the
// payloads, and the earlier stages stay in the cache.
func (b *builder) compileAgent(ctx context.Context) error {
	if b.agentFile != "" {
		return nil
	}
	files, err := moduleFiles(nil, ownModule)
	if err != nil {
		return err
	}
	name := path.Base(agentPath)
	c := component{
		Name: name, Version: cmp.Or(b.options.AgentVersion, "dev"),
		// The build id is a hash of the source. Without it, an edit that leaves the agent's code the
		// same also leaves its bytes the same, and the payloads stay in the cache.
		LDFlags:  []string{"-buildid=", "-X 'main.version=${version}'"},
		Binaries: []binary{{Name: name, Package: "./cmd/" + name}},
	}
	inputs := []any{componentStage, c, files, b.toolchain.choose(ctx).version, b.arch}
	e, err := b.stage("agent", c.Version, inputs, func(dir string, step *step) error {
		_, err := b.compile(ctx, c, files, dir, step)
		return err
	})
	if err != nil {
		return err
	}
	b.agentFile = e.path(name)
	b.agentSum, err = fileSum(b.agentFile)
	return err
}
