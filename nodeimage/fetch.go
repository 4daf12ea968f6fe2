package nodeimage

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
	"github.com/pleiad/pleiad/nodeimage/internal/source"
	"github.com/pleiad/pleiad/nodeimage/internal/upstream"
)

// programsStage is part of the cache key of a component that is not compiled. Raise it when a
// change to this file changes the binaries.
const programsStage = 1

// downloaders is the number of components, and of container images, that are downloaded in parallel.
const downloaders = 4

// fetcher gets the software that a build does not compile.
type fetcher struct {
	arch      string
	cache     *cache
	report    *reporter
	store     upstream.Store
	downloads string // the directory for the sources of recipes
}

func fetcherOf(b *builder) fetcher {
	return fetcher{b.arch, b.cache, b.report, b.store, filepath.Join(b.options.CacheDir, "downloads")}
}

// source returns the path of a verified copy of a source's file.
func (x fetcher) source(ctx context.Context, s kindrecipe.Source, work string, step *step) (string, error) {
	file, err := x.copySource(ctx, s, work, step)
	if _, wrong := errors.AsType[*source.ChecksumError](err); wrong {
		return "", s.Origin.At("sha256").Errorf("%w", err)
	} else if err != nil {
		return "", s.Origin.At("url").Errorf("%w; check the address, or pass the file with --source %s=FILE", err, s.Name)
	}
	return file, nil
}

func (x fetcher) copySource(ctx context.Context, s kindrecipe.Source, work string, step *step) (string, error) {
	if s.URL != "" {
		downloads := source.Downloads{Dir: x.downloads, Client: http.DefaultClient}
		return downloads.Get(ctx, s.URL, s.SHA256, step.downloaded)
	}
	f, err := s.Folder.Open(s.File)
	if err != nil {
		return "", err
	}
	defer f.Close()
	file := filepath.Join(work, "file")
	return file, source.Save(file, f, s.File, s.SHA256)
}

// bundle is a verified file with some of a component's binaries.
type bundle struct {
	SHA256   string
	Binaries []string

	name, path string
}

// component returns the binaries of a component that is downloaded or supplied.
func (x fetcher) component(ctx context.Context, c component) (e entry, err error) {
	step, cached := x.report.start("component "+c.Name, c.Version), false
	defer func() { step.end(e, cached, err) }()
	work, err := x.cache.temp("file-")
	if err != nil {
		return entry{}, err
	}
	defer func() { err = errors.Join(err, removeTree(work)) }()
	bundles, err := x.bundlesOf(ctx, c, work, step)
	if err != nil {
		return entry{}, err
	}
	k, err := key("programs", programsStage, bundles, x.arch)
	if err != nil {
		return entry{}, err
	}
	stage := "programs-" + c.Name
	if e, cached = x.cache.find(stage, k); cached {
		return e, nil
	}
	step.phase("unpacking")
	return x.cache.make(stage, k, func(dir string) (string, error) {
		for _, f := range bundles {
			if err := f.unpack(ctx, x.arch, dir); err != nil {
				return "", fmt.Errorf("%s: %w; want the release of %s for linux/%s", f.name, err, c.Name, x.arch)
			}
		}
		return k, nil
	})
}

func (x fetcher) bundlesOf(ctx context.Context, c component, work string, step *step) ([]bundle, error) {
	if c.origin == supplied {
		file, err := x.source(ctx, c.source, work, step)
		return []bundle{{c.source.SHA256, c.binaryNames(), "source " + c.Name, file}}, err
	}
	var bundles []bundle
	for _, d := range c.downloads {
		f, err := x.store.File(ctx, d.Address, d.Checksums, step.downloaded)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", c.Name, c.Version, err)
		}
		bundles = append(bundles, bundle{f.SHA256, d.Binaries, d.Address, f.Path})
	}
	return bundles, nil
}

func (c component) binaryNames() (names []string) {
	for _, bin := range c.Binaries {
		names = append(names, bin.Name)
	}
	return names
}

var elfMachines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

// unpack writes the bundle's binaries to dir, and checks that nodes can run them.
func (f bundle) unpack(ctx context.Context, arch, dir string) error {
	install := map[string]string{}
	for _, name := range f.Binaries {
		install[name] = "/" + name
	}
	if _, err := source.Unpack(ctx, f.path, install, arch, dir); err != nil {
		return err
	}
	for _, name := range f.Binaries {
		program, err := elf.Open(filepath.Join(dir, name))
		if err != nil {
			return fmt.Errorf("%s is not a program", name)
		}
		if err := program.Close(); err != nil {
			return err
		}
		if program.Machine != elfMachines[arch] {
			return fmt.Errorf("%s is for the processor %s", name, program.Machine)
		}
	}
	return nil
}

// images pulls container images by name, and appends their digests to the references.
func (x fetcher) images(ctx context.Context, references map[string]string) (map[string]v1.Image, error) {
	names := slices.Sorted(maps.Keys(references))
	images := make([]v1.Image, len(names))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(downloaders)
	for i, name := range names {
		group.Go(func() (err error) {
			if err := context.Cause(ctx); err != nil {
				return err
			}
			reference := references[name]
			step := x.report.start("image "+name, reference)
			if images[i], err = x.store.Image(ctx, reference, x.arch); err != nil {
				err = fmt.Errorf("%s: %w", reference, err)
			}
			step.end(entry{}, false, err)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	byName := map[string]v1.Image{}
	for i, name := range names {
		digest, err := images[i].Digest()
		if err != nil {
			return nil, err
		}
		byName[name] = images[i]
		references[name] += "@" + digest.String()
	}
	return byName, nil
}
