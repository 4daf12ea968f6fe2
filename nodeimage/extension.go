package nodeimage

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
)

// chooseRelease returns the release that the options name, with the operator's changes.
func (r *recipe) chooseRelease(o Options, arch string) (*release, error) {
	changes := kindrecipe.Changes{Version: o.Version, Suite: o.Suite, Sources: o.Sources, Repositories: o.Repositories, Packages: o.Packages}
	if r.folder != nil {
		if o.From == FromUpstream || o.Recipe != "" {
			return nil, fmt.Errorf("--from and --recipe are only for %s; change the software of %s with --source and --package",
				Kubernetes, r.folder.clusterType)
		}
		if err := r.folder.Apply(changes); err != nil {
			return nil, err
		}
		if len(o.UpstreamMirrors) > 0 && len(r.folder.Locked()) == 0 {
			return nil, fmt.Errorf("--upstream-mirror: %s takes nothing from Maven or conda locks; replace its sources with --source", r.folder.clusterType)
		}
		r.Base.Suite = r.folder.Suite
		return &release{recipe: r, version: r.folder.Version}, nil
	}
	x, err := kindrecipe.LoadExtension(o.Recipe, kindrecipe.Base{Suite: r.Base.Suite, Components: r.overridable()}, changes)
	if err != nil {
		return nil, err
	}
	r.Base.Suite = x.Suite
	rel, err := r.release(x.Version)
	if err != nil {
		return nil, err
	}
	if x.Adds() {
		r.Units = append(r.Units, x.Units...)
		rel.additions = &kindFolder{Recipe: x.Recipe, components: map[string]string{}}
	}
	return rel, rel.chooseOrigins(o.From, arch, x.Overrides)
}

func parseFrom(text string) (string, error) {
	from, err := input.Keyword(cmp.Or(text, FromSource), FromSource, FromUpstream)
	if err != nil {
		return "", fmt.Errorf("--from: %w", err)
	}
	return from, nil
}

// extension installs what an operator adds to Kubernetes nodes, in the way of a kind's folder.
type extension struct {
	folderBuilder
	sources []software
	system  installed
}

// extensionOf verifies and unpacks the sources of the release's additions. It returns nil if there are none.
func extensionOf(ctx context.Context, b *builder) (_ *extension, err error) {
	if b.release.additions == nil {
		return nil, nil
	}
	x := &extension{folderBuilder: folderBuilder{b, b.release.additions}}
	x.sources, err = x.prepare(ctx)
	return x, err
}

// addPackagesTo returns the Debian base with the operator's packages.
func (x *extension) addPackagesTo(ctx context.Context, base entry) (_ entry, err error) {
	x.system, err = x.addPackages(ctx, base, x.sources, func() error { return nil })
	return x.system.entry, err
}

// inputs returns what install depends on, for a cache key.
func (x *extension) inputs() ([]any, error) { return x.nodeInputs(x.system, x.sources, x.folder.Files) }

// install adds the operator's software to the node at root, and sets what starts at boot.
func (x *extension) install(ctx context.Context, root string) (err error) {
	image, err := x.enter(root)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, image.close()) }()
	if err := addSoftware(root, x.sources, x.folder.Files); err != nil {
		return err
	}
	return x.configure(ctx, image)
}
