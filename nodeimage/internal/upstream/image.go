package upstream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// pullTimeout limits the download of one container image.
const pullTimeout = 30 * time.Minute

// Image returns a container image for Linux. reference is an address, a colon and a tag. In a folder,
// the image is an OCI layout in the directory ADDRESS/TAG.
func (s Store) Image(ctx context.Context, reference, arch string) (v1.Image, error) {
	dir := s.path(asDirectory(reference))
	if exists(dir) && !s.Refresh {
		if image, err := openLayout(dir, arch); err == nil && isIntact(dir, image) {
			return image, nil
		}
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return nil, err
	}
	work, err := os.MkdirTemp(filepath.Dir(dir), ".partial-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(work) }() // after the rename, it is gone
	if err := s.pull(ctx, reference, arch, work); err != nil {
		return nil, err
	}
	if err := errors.Join(os.Chmod(work, 0o755), os.RemoveAll(dir)); err != nil {
		return nil, err
	}
	if err := os.Rename(work, dir); err != nil {
		return nil, err
	}
	return openLayout(dir, arch)
}

func asDirectory(reference string) string { return strings.Replace(reference, ":", "/", 1) }

// pull writes an image to the directory to, as an OCI layout.
func (s Store) pull(ctx context.Context, reference, arch, to string) error {
	limited, cancel := context.WithTimeout(ctx, pullTimeout)
	defer cancel()
	at := s.Mirrors.locate(reference)
	var image v1.Image
	var err error
	if at.url != nil {
		image, err = s.openRemote(limited, at, arch)
	} else if at = s.Mirrors.locate(asDirectory(reference)); !exists(at.file) {
		return at.missing()
	} else if image, err = openLayout(at.file, arch); err != nil {
		err = &wrongContent{fmt.Sprintf("%s is not an OCI layout with one image: %v", at, err)}
	}
	if err == nil {
		err = checkPlatform(image, at.String(), arch)
	}
	if err == nil {
		err = writeLayout(to, image, at.String())
	}
	return at.explain(ctx, err)
}

func (s Store) openRemote(ctx context.Context, at place, arch string) (v1.Image, error) {
	var options []name.Option
	if at.url.Scheme == "http" {
		options = append(options, name.Insecure)
	}
	tag, err := name.NewTag(at.url.Host+at.url.Path, options...)
	if err != nil {
		return nil, err
	}
	return remote.Image(tag, remote.WithContext(ctx), remote.WithTransport(s.transportFor(at)),
		remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithPlatform(v1.Platform{OS: "linux", Architecture: arch}))
}

func openLayout(dir, arch string) (v1.Image, error) {
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return nil, err
	}
	return ImageFor(index, arch)
}

// ImageFor returns the index's only image for an architecture.
func ImageFor(index v1.ImageIndex, arch string) (v1.Image, error) {
	m, err := index.IndexManifest()
	if err != nil {
		return nil, err
	}
	var found []v1.Descriptor
	for _, d := range m.Manifests {
		if d.Platform == nil || d.Platform.Satisfies(v1.Platform{OS: "linux", Architecture: arch}) {
			found = append(found, d)
		}
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("got %d images for linux/%s, want 1", len(found), arch)
	}
	if found[0].MediaType.IsIndex() {
		if index, err = index.ImageIndex(found[0].Digest); err != nil {
			return nil, err
		}
		return ImageFor(index, arch)
	}
	image, err := index.Image(found[0].Digest)
	if err != nil {
		return nil, err
	}
	if digest, err := image.Digest(); err != nil || digest != found[0].Digest {
		return nil, errors.Join(err, fmt.Errorf("the manifest does not have its digest %s", found[0].Digest))
	}
	return image, nil
}

func checkPlatform(image v1.Image, name, arch string) error {
	config, err := image.ConfigFile()
	if err == nil && (config.OS != "linux" || config.Architecture != arch) {
		return &wrongContent{fmt.Sprintf("%s is for %s/%s, want linux/%s", name, config.OS, config.Architecture, arch)}
	}
	return err
}

// blob is a part of an image.
type blob struct {
	digest v1.Hash
	open   func() (io.ReadCloser, error)
}

func (b blob) in(layout string) File {
	return File{filepath.Join(layout, "blobs", b.digest.Algorithm, b.digest.Hex), b.digest.Hex}
}

// blobsOf returns an image's manifest, configuration and layers.
func blobsOf(image v1.Image) ([]blob, error) {
	m, err1 := image.Manifest()
	digest, err2 := image.Digest()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	opener := func(read func() ([]byte, error)) func() (io.ReadCloser, error) {
		return func() (io.ReadCloser, error) {
			data, err := read()
			return io.NopCloser(bytes.NewReader(data)), err
		}
	}
	blobs := []blob{{digest, opener(image.RawManifest)}, {m.Config.Digest, opener(image.RawConfigFile)}}
	for _, d := range m.Layers {
		layer, err := image.LayerByDigest(d.Digest)
		if err != nil {
			return nil, err
		}
		blobs = append(blobs, blob{d.Digest, layer.Compressed})
	}
	return blobs, nil
}

func isIntact(layout string, image v1.Image) bool {
	blobs, err := blobsOf(image)
	for _, b := range blobs {
		if !b.in(layout).isIntact() {
			return false
		}
	}
	return err == nil
}

// writeLayout verifies each blob, which package layout does neither when it reads nor when it writes.
func writeLayout(dir string, image v1.Image, name string) error {
	blobs, err := blobsOf(image)
	if err != nil {
		return err
	}
	for _, b := range blobs {
		r, err := b.open()
		if err != nil {
			return err
		}
		f := b.in(dir)
		if err := errors.Join(save(f.Path, r, "a part of "+name, f.SHA256), r.Close()); err != nil {
			if strings.Contains(err.Error(), "error verifying") { // the client for registries has no type for it
				return &wrongContent{err.Error()}
			}
			return err
		}
	}
	out, err1 := layout.Write(dir, empty.Index)
	descriptor, err2 := partial.Descriptor(image)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	return out.AppendDescriptor(*descriptor)
}
