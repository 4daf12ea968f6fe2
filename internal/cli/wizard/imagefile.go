package wizard

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/cli/clierr"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// ImageFile is the file of a node image. It stays open, because it may need root to open it.
type ImageFile struct {
	Path     string
	file     *os.File
	size     int64
	manifest *archive.Manifest
}

// Open checks that the file is a node image, and that it is not obviously incomplete.
func (n *ImageFile) Open() (err error) {
	f, err := os.Open(n.Path)
	if err != nil {
		return fmt.Errorf("open the node image: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	content, err := imagefile.Decompress(context.Background(), io.NewSectionReader(f, 0, info.Size())) // only its start is read
	if err != nil {
		return err
	}
	m, err := archive.ReadManifest(content)
	if err == nil && m.Kind == archive.Plain {
		err = errors.New("the image is not for the nodes of clusters")
	}
	if err != nil {
		return clierr.WithAction(fmt.Errorf("%s: %w", n.Path, err), `use a node image of a release, or one from "pleiad image build"`)
	}
	if content.Compression == "" && info.Size() < m.Size() {
		return clierr.WithAction(fmt.Errorf("%s is incomplete: it has %s of %s", n.Path, notation.Bytes(info.Size()), notation.Bytes(m.Size())), "download it again")
	}
	n.file, n.size, n.manifest = f, info.Size(), m
	return nil
}

// Close closes the file if it is open.
func (n *ImageFile) Close() {
	if n.file != nil {
		_ = n.file.Close()
	}
}

// ClusterType returns the type of the image's clusters, or "" if there is no image file.
func (n *ImageFile) ClusterType() string {
	if n.manifest == nil {
		return ""
	}
	return n.manifest.Kind
}

// CheckAddOns refuses the names of add-ons that the open image does not have.
func (n *ImageFile) CheckAddOns(names []string) error {
	offered := []string{"none"}
	for _, a := range n.manifest.AddOns {
		offered = append(offered, a.Name)
	}
	for _, name := range names {
		if !slices.Contains(offered, strings.ToLower(name)) {
			return clierr.Usagef("--add-on must be one of %s (was %q)", strings.Join(offered, ", "), name)
		}
	}
	return nil
}

// nearbyImage returns the path of a node image in the working directory, or "". It prefers the default type.
func nearbyImage() (path string) {
	archives, _ := filepath.Glob("*.tar") // the pattern is valid
	for _, name := range archives {
		n := ImageFile{Path: name}
		if n.Open() != nil {
			continue
		}
		n.Close()
		if path == "" || n.manifest.Kind == preferredType {
			path = name
		}
	}
	return path
}
