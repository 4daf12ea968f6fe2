package nodeimage

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
	"github.com/pleiad/pleiad/nodeimage/internal/source"
)

// folderStage is part of the cache keys of a folder's packages and node. Raise it when a change to
// this file changes the root file system.
const folderStage = 1

// listedPackages is how many of a recipe's first packages an image names with their versions.
const listedPackages = 16

// packagesInfo is the file of a system in the cache that has its installed struct.
const packagesInfo = "installed.json"

// installed describes the Debian system of a folder, with its packages.
type installed struct {
	// Disabled are the units that the packages had enabled.
	Disabled []string
	// Versions are those of all packages, by name.
	Versions map[string]string

	entry entry
}

// newestOf returns the highest version of the packages in a recipe's versionFrom, or "".
func (s installed) newestOf(r *kindrecipe.Recipe) (newest string) {
	for _, p := range r.Packages {
		if version := imageVersionOf(s.Versions[p.Name]); r.GivesVersion(p) && semver.Compare(version, newest) > 0 {
			newest = version
		}
	}
	return newest
}

// folderBuilder is a running build of a kind's folder.
type folderBuilder struct {
	*builder
	folder *kindFolder
}

// run builds the image. It starts with what is most likely to be refused.
func (b folderBuilder) run(ctx context.Context) (Result, error) {
	f := b.folder
	sources, err := b.prepare(ctx)
	if err != nil {
		return Result{}, err
	}
	system, err := b.system(ctx, sources)
	if err != nil {
		return Result{}, err
	}
	if b.options.Version == "" {
		b.release.version = cmp.Or(system.newestOf(f.Recipe), b.release.version)
	}
	if err := b.compileAgent(ctx); err != nil {
		return Result{}, err
	}
	if slices.Contains(b.options.Formats, Deb) {
		return b.packDeb(ctx, func(root string) error { return b.fillFolderDeb(root, system, sources) })
	}
	node, err := b.folderNode(ctx, system, sources)
	if err != nil {
		return Result{}, err
	}
	warnings, err := f.checkNeeds(ctx, node.path("rootfs"))
	if err != nil {
		return Result{}, err
	}
	result, err := b.writeArchive(ctx, node)
	result.Warnings = append(warnings, f.suiteWarnings()...)
	if f.Notice != "" {
		result.Warnings = append(result.Warnings, f.Notice)
	}

	return result, err
}

// prepare verifies the repositories, and verifies and unpacks the sources.
func (b folderBuilder) prepare(ctx context.Context) ([]software, error) {
	f := b.folder
	for _, r := range f.Repositories {
		step := b.report.start(strings.TrimSpace("repository "+r.Name), r.URL)
		err := checkRepository(ctx, b.arch, r)
		step.end(entry{}, false, err)
		if err != nil {
			return nil, err
		}
	}
	sources := make([]software, len(f.Sources))
	for i, s := range f.Sources {
		var err error
		if sources[i], err = b.software(ctx, s); err != nil {
			return nil, err
		}
	}
	return sources, nil
}

// system returns the Debian base that all folders share, with this folder's packages on top.
func (b folderBuilder) system(ctx context.Context, sources []software) (_ installed, err error) {
	f := b.folder
	shared, err := waitForCache(ctx, filepath.Join(b.options.CacheDir, "debian", f.Suite), b.report)
	if err != nil {
		return installed{}, err
	}
	unlock := sync.OnceValue(shared.close)
	defer func() { err = errors.Join(err, unlock()) }()
	base, err := b.base(ctx, shared, "base")
	if err != nil {
		return installed{}, err
	}
	return b.addPackages(ctx, base, sources, unlock)
}

// addPackages returns a copy of a base with the folder's packages. It may call release once it no
// longer needs the base.
func (b folderBuilder) addPackages(ctx context.Context, base entry, sources []software, release func() error) (installed, error) {
	f := b.folder
	debs := slices.DeleteFunc(slices.Clone(sources), func(s software) bool { return s.Package == "" })
	scripts, err := folderScripts()
	if err != nil {
		return installed{}, err
	}
	k, err := key("packages", folderStage, base.ID, f.Repositories, f.Packages, identities(debs), scripts["enter.sh"], scripts["packages.sh"])
	if err != nil {
		return installed{}, err
	}
	step := b.report.start("packages", "")
	e, cached := b.cache.find("packages", k)
	if cached = cached && !b.options.Refresh; !cached {
		e, err = b.cache.make("packages", k, func(dir string) (string, error) {
			step.phase("copying the base system")
			if err := errors.Join(copyRoot(ctx, base, dir), release()); err != nil {
				return "", err
			}
			return rand.Text(), b.installPackages(ctx, dir, debs, step)
		})
	}
	step.end(e, cached, err)
	if err != nil {
		return installed{}, err
	}
	system := installed{entry: e}
	if err := readJSON(e.path(packagesInfo), &system); err != nil {
		return installed{}, err
	}
	for i, p := range f.Packages {
		switch version := upstreamVersion(system.Versions[p.Name]); {
		case p.Component != "":
			f.components[p.Component] = version
		case (i < listedPackages || f.GivesVersion(p)) && version != "" && f.components[p.Name] == "": // a virtual package has no version
			f.components[p.Name] = version
		}
	}
	return system, nil
}

// imageVersionOf converts the version of a Debian package, or returns "" if it is not one to three numbers.
func imageVersionOf(debian string) string { return semver.Canonical("v" + upstreamVersion(debian)) }

func identities(sources []software) []string {
	ids := make([]string, len(sources))
	for i, s := range sources {
		ids[i] = s.entry.ID
	}
	return ids
}

func copyRoot(ctx context.Context, from entry, dir string) error {
	return command{name: "cp", args: []string{"-a", "--reflink=auto", from.path("rootfs"), dir}}.run(ctx)
}

// installPackages adds the folder's packages to the system in dir, and describes the result.
func (b folderBuilder) installPackages(ctx context.Context, dir string, debs []software, step *step) (err error) {
	image, err := b.enter(filepath.Join(dir, "rootfs"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, image.close()) }()
	step.phase("downloading")
	archives := filepath.Join(image.work, "archives")
	if err := b.downloadPackages(ctx, image.root, archives, debs); err != nil {
		return err
	}
	system := installed{Versions: map[string]string{}}
	if files, _ := os.ReadDir(archives); slices.ContainsFunc(files, isDebFile) { // the base may have everything
		install := image.command("/run/build/packages.sh")
		install.line = (&bootstrapProgress{step: step, phase: "installing"}).line
		if err := install.run(ctx); err != nil {
			return err
		}
		disabled, err := os.ReadFile(filepath.Join(image.work, "disabled"))
		if err != nil {
			return err
		}
		system.Disabled = slices.Compact(slices.Sorted(strings.FieldsSeq(string(disabled))))
	}
	list, err := image.command("dpkg-query", "--show", "--showformat=${Package} ${Version}\n").output(ctx)
	if err != nil {
		return err
	}
	for line := range strings.Lines(list) {
		name, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		system.Versions[name] = version
	}
	return writeJSON(filepath.Join(dir, packagesInfo), system)
}

func isDebFile(d os.DirEntry) bool { return filepath.Ext(d.Name()) == ".deb" }

// downloadPackages fills the directory archives with all that the system at root needs.
func (b folderBuilder) downloadPackages(ctx context.Context, root, archives string, debs []software) (err error) {
	f := b.folder
	if len(f.Packages)+len(debs) == 0 {
		return nil
	}
	debian, err := b.sources(ctx)
	if err != nil {
		return err
	}
	a, err := newApt(b.arch, debian, f.Repositories)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, a.close()) }()
	if err := a.update(ctx); err != nil {
		return err
	}
	wanted, err := a.choose(ctx, f.Packages)
	if err != nil {
		return err
	}
	for _, s := range debs {
		wanted = append(wanted, s.entry.path(sourceDeb))
	}
	if err := a.download(ctx, root, archives, wanted); err != nil {
		return err
	}
	for _, s := range debs {
		if err := os.Link(s.entry.path(sourceDeb), filepath.Join(archives, s.entry.ID+".deb")); err != nil {
			return err
		}
	}
	return nil
}

// nodeInputs returns what addSoftware and configure depend on, for a cache key.
func (b folderBuilder) nodeInputs(system installed, sources []software, files map[string]string) ([]any, error) {
	r := b.release.recipe
	scripts, err := folderScripts()
	sums := map[string][sha256.Size]byte{} // JSON cannot tell binary files apart
	for name, content := range files {
		sums[name] = sha256.Sum256([]byte(content))
	}
	return []any{
		folderStage, system.entry.ID, identities(sources), sums, scripts,
		b.folder.Users, b.folder.Directories, b.folder.Script, r.Units, r.Disabled, r.Directories,
	}, err
}

// folderNode builds the node's root file system, with everything except the agent.
func (b folderBuilder) folderNode(ctx context.Context, system installed, sources []software) (entry, error) {
	files, err := b.folder.nodeFiles(b.release.recipe.common)
	if err != nil {
		return entry{}, err
	}
	inputs, err := b.nodeInputs(system, sources, files)
	if err != nil {
		return entry{}, err
	}
	return b.stage("node", "root file system", inputs, func(dir string, step *step) (err error) {
		step.phase("copying the system")
		if err := copyRoot(ctx, system.entry, dir); err != nil {
			return err
		}
		image, err := b.enter(filepath.Join(dir, "rootfs"))
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, image.close()) }()
		step.phase("installing files and programs")
		if err := addSoftware(image.root, sources, files); err != nil {
			return err
		}
		if err := b.configure(ctx, image); err != nil {
			return err
		}
		return linkDuplicates(image.root)
	})
}

// addSoftware writes the trees of the sources under root, and then the files.
func addSoftware(root string, sources []software, files map[string]string) error {
	for _, s := range sources {
		if s.Package != "" {
			continue
		}
		if err := source.Merge(s.entry.path(sourceTree), root); err != nil {
			return err
		}
	}
	return writeFiles(root, files)
}

// configure creates the users and directories, runs the folder's script, and sets what starts at boot.
func (b folderBuilder) configure(ctx context.Context, image *chroot) error {
	r := b.release.recipe
	if err := writeAt(image.work, customizeScript, []byte(b.folder.Script), 0o755); err != nil {
		return err
	}
	for _, dir := range r.Directories {
		if err := image.command("mkdir", "-p", dir).run(ctx); err != nil {
			return err
		}
	}
	for _, a := range b.folder.actions("/run/build") {
		if err := image.command(a.args...).run(ctx); err != nil {
			return a.origin.Errorf("%w", err)
		}
	}
	if err := image.command(append([]string{"systemctl", "--quiet", "disable"}, r.Disabled...)...).run(ctx); err != nil {
		return err
	}
	if err := image.command(append([]string{"systemctl", "--quiet", "enable"}, r.Units...)...).run(ctx); err != nil {
		return b.folder.Origin.At("units").Errorf("%w", err)
	}
	return image.command("/run/build/clean.sh").run(ctx)
}
