package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/pleiad/pleiad/nodeimage/internal/upstream"
)

// checkArchive validates an image that comes from an archive.
func (img imageRecipe) checkArchive() error {
	if img.folder == nil {
		return errors.New("only add-ons can have archives")
	}
	if img.Bare || img.User != "" || len(img.Layers)+len(img.Files)+len(img.Entrypoint)+len(img.Cmd) > 0 {
		return errors.New("an archive is a complete image: remove all fields except name and archive")
	}
	_, err := fs.Stat(img.folder, img.Archive)
	return err
}

// archiveSums returns the checksums of the images' archives.
func archiveSums(images []imageRecipe) ([]string, error) {
	var sums []string
	for _, img := range images {
		if img.Archive == "" {
			continue
		}
		sum, err := sumIn(img.folder, img.Archive)
		if err != nil {
			return nil, err
		}
		sums = append(sums, sum)
	}
	return sums, nil
}

// importArchive adds the image in an OCI or Docker archive to a layout, with its layers merged.
func importArchive(ctx context.Context, out layout.Path, img imageRecipe, ref, arch string) error {
	dir, err := os.MkdirTemp(string(out), ".archive-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	image, err := openArchive(ctx, img, dir, arch)
	if err != nil {
		return fmt.Errorf("read %s as an uncompressed OCI or Docker archive: %w", img.Archive, err)
	}
	config, err := image.ConfigFile()
	if err != nil {
		return err
	}
	if config.OS != "linux" || config.Architecture != arch {
		return fmt.Errorf("%s is for %s/%s, the node is linux/%s", img.Archive, config.OS, config.Architecture, arch)
	}
	return appendMerged(out, ref, arch, image)
}

// appendMerged adds an image to a layout, with its layers merged.
func appendMerged(out layout.Path, ref, arch string, image v1.Image) error {
	config, err := image.ConfigFile()
	if err != nil {
		return err
	}
	return appendImage(out, ref, arch, config.Config, func(w io.Writer) error {
		merged := mutate.Extract(image)
		defer merged.Close()
		_, err := io.Copy(w, merged)
		return err
	})
}

// openArchive unpacks the archive into dir and returns its image.
func openArchive(ctx context.Context, img imageRecipe, dir, arch string) (v1.Image, error) {
	open := func() (io.ReadCloser, error) { return img.folder.Open(img.Archive) }
	f, err := open()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if err := (command{name: "tar", args: []string{"--extract", "--no-same-owner", "--no-same-permissions"}, dir: dir, stdin: f}).run(ctx); err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(dir, "index.json")); err != nil {
		return tarball.Image(open, nil)
	}
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return nil, err
	}
	return upstream.ImageFor(index, arch)
}
