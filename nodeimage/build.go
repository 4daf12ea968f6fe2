package nodeimage

import (
	"context"
	"crypto/rand"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/internal/upstream"
)

//go:embed common folder kubernetes machine
var embedded embed.FS

// Kinds of clusters that have a recipe for node images.
const (
	Kubernetes = "KUBERNETES"
	Swarm      = "SWARM"
)

// Kinds lists the kinds that ship with Pleiad.
var Kinds = append([]string{Kubernetes}, shippedKinds()...)

// compilers is the number of components that are compiled in parallel. Go uses
// all cores for one component; a second one keeps them busy while the first
// downloads or links.
const compilers = 2

// Options says what to build. The zero value of each field is its default.
type Options struct {
	// Kind is the kind of cluster, in upper or lower case, or the path of a kind's folder. The
	// default is Kubernetes.
	Kind string
	// Version is one of the recipe's releases. The default is the first. For Kubernetes, or with
	// Sources, Repositories or Packages, it can be another version.
	Version string
	// Suite is the release of Debian: bookworm or trixie. The default is the recipe's.
	Suite string
	// From is FromSource or FromUpstream. Only Kubernetes has this choice.
	From string
	// UpstreamMirrors stand in for the hosts of upstream's files and container images, and of locks. Each is
	// [HOST=]URL or [HOST=]FOLDER.
	UpstreamMirrors []string
	// Recipe is the path of a recipe.yaml, or of its folder, that changes a Kubernetes image.
	Recipe string
	// Sources replace or supply the sources of a recipe. Each is NAME=FILE,
	// NAME=FILE#sha256=HEX, NAME=URL#sha256=HEX or NAME=apt:PACKAGE.
	Sources []string
	// Repositories are further apt repositories. Each is
	// "URL SUITE [COMPONENT...] key=FILE".
	Repositories []string
	// Packages are further Debian packages. Each is NAME or NAME=VERSION.
	Packages []string
	// Formats are the formats to build. The default is LXD.
	Formats []string
	// Hardware makes the disk boot on physical machines with Secure Boot, software RAID or any disk
	// controller that Debian knows. It needs the format QCOW2.
	Hardware bool
	// Output is the path of the archive or package. The default is a file in the working
	// directory. An existing file is replaced once the new one is complete.
	Output string
	// Mirror is the URL of a Debian mirror, optionally followed by a space and the
	// URL of its security archive. The default is the apt sources of this machine.
	Mirror string
	// CacheDir is the directory for intermediate results. The default is
	// pleiad/nodeimage in the user's cache directory. Its file system must support
	// file owners and modes.
	CacheDir string
	// AddOns are the directories of add-ons to include with the built-in ones. The word "none"
	// leaves out the built-in ones.
	AddOns []string
	// AgentPath is a statically linked pleiad program of this release that nodes run as their
	// agent. The default is pleiad-agent, which needs less memory: that of the package, or else a
	// compiled one. Without either the package or Go, it is the running program.
	AgentPath string
	// AgentVersion is the version that the nodes' agent reports. The default is "dev".
	AgentVersion string
	// Refresh rebuilds the Debian base and the disk with the current packages, and asks upstream
	// again for its checksums and tags.
	Refresh bool
	// Progress receives the events of the build, one at a time. It must not block.
	Progress func(Event)
}

// Result describes the archive that a build wrote.
type Result struct {
	Path     string
	Size     int64 // in bytes
	Manifest archive.Manifest
	// Unchanged is true if the archive existed and was up to date.
	Unchanged bool
	Elapsed   time.Duration
	// Warnings say why the image may not work, such as a program that the kind may use and it does not have.
	Warnings []string
}

func defaultOutput(o Options, version string) string {
	extension := "tar"
	if slices.Contains(o.Formats, Deb) {
		extension = Deb
	}
	return fmt.Sprintf("pleiad-%s-%s-%s.%s", strings.ToLower(o.Kind), version, runtime.GOARCH, extension)
}

// findRecipe returns the recipe of a kind with its add-ons and those in the given directories, and
// the kind's type.
func findRecipe(kind string, addOns ...string) (*recipe, string, error) {
	files, err1 := fs.Sub(embedded, "kubernetes")
	common, err2 := fs.Sub(embedded, "common")
	if err := errors.Join(err1, err2); err != nil {
		return nil, "", err
	}
	if kind == "" || strings.EqualFold(kind, Kubernetes) {
		r, err := loadRecipe(files, common)
		if err == nil {
			err = r.loadPublished()
		}
		if err != nil {
			return nil, "", err
		}
		return r, Kubernetes, r.includeAddOns(addOns)
	}
	files, err := findFolder(kind)
	if err != nil {
		return nil, "", err
	}
	f, err := loadFolder(files)
	if err != nil {
		return nil, "", err
	}
	if len(addOns) > 0 {
		return nil, "", fmt.Errorf("%s images cannot have add-ons, only %s images can", f.clusterType, Kubernetes)
	}
	return f.recipe(common), f.clusterType, nil
}

// Manifest describes an amd64 system that has the Debian package of a kind and version. It has
// no payloads.
func Manifest(kind, version string) (archive.Manifest, error) {
	r, kind, err := findRecipe(kind)
	if err != nil {
		return archive.Manifest{}, err
	}
	rel, err := r.packagedRelease(version)
	if err != nil {
		return archive.Manifest{}, err
	}
	m := rel.manifest(kind, "amd64")
	delete(m.Components, "debian")
	return m, nil
}

// builder is a running build.
type builder struct {
	options   Options
	release   *release
	arch      string
	goVersion string // of the machine's own Go
	toolchain toolchain
	agentFile string
	agentSum  string
	cache     *cache
	report    *reporter

	// These are only for Kubernetes.
	store     upstream.Store
	pulled    map[string]v1.Image // by name
	extension *extension          // nil if the operator adds nothing
}

// Build builds a node image. It must run as root. If nothing has changed since
// the last build, it returns within seconds. If it fails or ctx is cancelled, it
// leaves only finished stages in the cache.
func Build(ctx context.Context, o Options) (_ Result, err error) {
	start := time.Now()
	b, err := newBuilder(ctx, o)
	if err != nil {
		return Result{}, fmt.Errorf("build a node image: %w", err)
	}
	defer func() { err = errors.Join(err, b.cache.close()) }()
	res, err := b.build(ctx)
	if err != nil {
		return Result{}, fmt.Errorf("build a node image: %w", err)
	}
	res.Elapsed = time.Since(start)
	res.Warnings = append(res.Warnings, b.toolchain.warnings...)
	return res, nil
}

func newBuilder(ctx context.Context, o Options) (*builder, error) {
	r, kind, err := findRecipe(o.Kind, o.AddOns...)
	if err != nil {
		return nil, err
	}
	o.Kind = kind
	b := &builder{arch: runtime.GOARCH, report: &reporter{listen: o.Progress}}
	if o.From, err = parseFrom(o.From); err != nil {
		return nil, err
	}
	if b.release, err = r.chooseRelease(o, b.arch); err != nil {
		return nil, err
	}
	if b.store.Mirrors, err = upstream.ParseMirrors(o.UpstreamMirrors, r.hosts(b.release.locked())); err != nil {
		return nil, fmt.Errorf("--upstream-mirror: %w", err)
	}
	if lxdArchitectures[b.arch] == "" {
		return nil, fmt.Errorf("architecture %s is not supported", b.arch)
	}
	if o.Formats, err = chooseFormats(o.Formats, b.arch); err != nil {
		return nil, err
	}
	if o.Hardware && !slices.Contains(o.Formats, QCOW2) {
		return nil, errors.New("--hardware changes only the disk that Ironic deploys: add --format qcow2, or leave it out for your own machines")
	}
	if o.AgentPath != "" {
		if err := b.useAgent(ctx, o.AgentPath); err != nil {
			return nil, err
		}
	}
	if os.Geteuid() != 0 {
		return nil, errors.New("must be root to set file owners and mount file systems: run as root or with sudo")
	}
	b.goVersion = installedGo(ctx)
	program, programErr := os.Executable()
	if programErr == nil && o.From == FromUpstream {
		if dir := findPackage(ctx, program, o.AgentVersion); dir != "" {
			b.release.usePackage(dir)
		}
	}
	if err := checkTools(b.release.compilation(o.From), o.Formats, b.goVersion); err != nil {
		return nil, err
	}
	if o.CacheDir == "" {
		dir, err := os.UserCacheDir()
		if err != nil {
			return nil, err
		}
		o.CacheDir = filepath.Join(dir, "pleiad", "nodeimage")
	}
	if o.Output == "" {
		o.Output = defaultOutput(o, b.release.version)
	}
	if o.Output, err = filepath.Abs(o.Output); err != nil {
		return nil, err
	}
	// Check now what would otherwise fail at the end of a long build.
	if info, err := os.Stat(filepath.Dir(o.Output)); err != nil {
		return nil, fmt.Errorf("output: %w", err)
	} else if !info.IsDir() {
		return nil, fmt.Errorf("output: %s is not a directory", filepath.Dir(o.Output))
	}
	b.options = o
	b.store.Dir, b.store.Refresh = filepath.Join(o.CacheDir, "upstream"), o.Refresh
	if programErr == nil && o.AgentPath == "" {
		if err := b.findAgent(ctx, program); err != nil {
			return nil, err
		}
	}
	dir := o.CacheDir
	if r.folder != nil { // so that different kinds can be built at the same time
		dir = filepath.Join(dir, "kinds", strings.ToLower(kind))
	}
	b.cache, err = waitForCache(ctx, dir, b.report)
	return b, err
}

// waitForCache opens the cache. If another build holds it, the wait is reported as a build step.
func waitForCache(ctx context.Context, dir string, report *reporter) (*cache, error) {
	var wait *step
	c, err := openCache(ctx, dir, func() { wait = report.start("cache", "waiting for another build that uses "+dir) })
	if wait != nil {
		wait.end(entry{}, false, err)
	}
	return c, err
}

func (b *builder) build(ctx context.Context) (Result, error) {
	if f := b.release.recipe.folder; f != nil {
		return folderBuilder{b, f}.run(ctx)
	}
	var err error
	if b.extension, err = extensionOf(ctx, b); err != nil {
		return Result{}, err
	}
	var base entry
	var components []entry
	group, gctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		base, err = b.base(gctx, b.cache, "base-"+strings.ToLower(b.options.Kind))
		if err == nil && b.extension != nil {
			base, err = b.extension.addPackagesTo(gctx, base)
		}
		return err
	})
	group.Go(func() (err error) {
		components, err = b.components(gctx)
		return err
	})
	group.Go(func() (err error) {
		b.pulled, err = fetcherOf(b).images(gctx, b.release.pulls)
		return err
	})
	if err := group.Wait(); err != nil {
		return Result{}, err
	}
	node, err := b.node(ctx, base, components)
	if err != nil {
		return Result{}, err
	}
	write := b.writeArchive
	if slices.Contains(b.options.Formats, Deb) {
		write = b.writeDeb
	}
	result, err := write(ctx, node)
	result.Warnings = b.release.warnings()
	return result, err
}

func (b *builder) stageName(name string) string { return name + "-" + b.release.version }

// stage returns the cached result for the inputs, or builds it in dir. The result is not
// reproducible, so each build gets a new ID.
func (b *builder) stage(name, detail string, inputs []any, build func(dir string, step *step) error) (entry, error) {
	k, err := key(inputs...)
	if err != nil {
		return entry{}, err
	}
	step := b.report.start(name, detail)
	e, cached := b.cache.find(b.stageName(name), k)
	if !cached {
		e, err = b.cache.make(b.stageName(name), k, func(dir string) (string, error) { return rand.Text(), build(dir, step) })
	}
	step.end(e, cached, err)
	return e, err
}

// writeArchive builds the payloads and writes the archive, unless the output file is up to date.
func (b *builder) writeArchive(ctx context.Context, node entry) (res Result, err error) {
	dir, err := b.cache.temp("archive-")
	if err != nil {
		return res, err
	}
	defer func() { err = errors.Join(err, removeTree(dir)) }()
	if res.Manifest, err = b.payloads(ctx, node, dir); err != nil {
		return res, err
	}
	res.Path = b.options.Output
	step := b.report.start("archive", res.Path)
	if res.Size, res.Unchanged = sameArchive(res.Path, &res.Manifest); !res.Unchanged {
		res.Size, err = replaceFile(res.Path, func(f *os.File) error { return archive.Write(f, &res.Manifest, dir) })
	}
	step.end(entry{Size: res.Size}, res.Unchanged, err)
	return res, err
}

// replaceFile replaces a file once write has filled the new one, and returns its size.
func replaceFile(name string, write func(*os.File) error) (_ int64, err error) {
	f, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+"-")
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	if err := errors.Join(write(f), f.Chmod(0o644), f.Close()); err != nil {
		return 0, err
	}
	info, err := os.Stat(f.Name())
	if err != nil {
		return 0, err
	}
	return info.Size(), os.Rename(f.Name(), name)
}

// sameArchive reports whether the file is a complete archive with this manifest,
// and returns its size.
func sameArchive(name string, want *archive.Manifest) (int64, bool) {
	f, err := os.Open(name)
	if err != nil {
		return 0, false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() < want.Size() {
		return 0, false
	}
	have, err := archive.ReadManifest(f)
	if err != nil || !reflect.DeepEqual(have, want) {
		return 0, false
	}
	return info.Size(), true
}
