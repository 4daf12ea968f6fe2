package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
)

// apt runs this machine's apt, which knows its proxies and credentials, with other sources and a
// state of its own. It only downloads.
type apt struct {
	dir     string
	options []string
}

// newApt prepares apt for Debian's sources and further repositories. The caller must close it.
func newApt(arch string, debian []string, repositories []kindrecipe.Repository) (*apt, error) {
	// Not in the cache, whose path may have spaces: a sources.list cannot name such a keyring.
	dir, err := os.MkdirTemp("", "pleiad-apt-")
	if err != nil {
		return nil, err
	}
	// Without this configuration, apt would run the machine's hooks, which act on its own state.
	files := map[string]string{"apt.conf": "#clear APT::Update;\n#clear APT::Default-Release;\n", "status": "", "lists/partial/.keep": ""}
	lines := slices.Clone(debian)
	for i, r := range repositories {
		keyring := fmt.Sprintf("%d.gpg", i)
		if r.Armored() {
			keyring = fmt.Sprintf("%d.asc", i)
		}
		files[keyring] = string(r.Keyring)
		lines = append(lines, fmt.Sprintf("deb [signed-by=%s] %s %s %s", filepath.Join(dir, keyring), r.URL, r.Suite, join(r.Components)))
	}
	files["sources.list"] = strings.Join(lines, "\n") + "\n"
	a := &apt{dir: dir, options: []string{"--quiet", "--config-file", filepath.Join(dir, "apt.conf")}}
	a.set(
		"Dir::Etc::SourceList="+filepath.Join(dir, "sources.list"), "Dir::Etc::SourceParts=/dev/null",
		"Dir::Etc::Preferences=/dev/null", "Dir::Etc::PreferencesParts=/dev/null",
		"Dir::Etc::Trusted=/usr/share/keyrings/debian-archive-keyring.gpg",
		"Dir::State="+dir, "Dir::State::Lists=lists", "Dir::State::Status="+filepath.Join(dir, "status"),
		"Dir::Cache="+dir, "Dir::Cache::pkgcache=pkgcache.bin", "Dir::Cache::srcpkgcache=srcpkgcache.bin",
		"APT::Architecture="+arch, "APT::Architectures="+arch, "APT::Sandbox::User=root", "Debug::NoLocking=true",
		"Acquire::AllowInsecureRepositories=false", "Acquire::AllowWeakRepositories=false", "APT::Get::AllowUnauthenticated=false",
		"Acquire::Languages=none", "Acquire::Retries=3",
	)
	if err := writeFiles(dir, files); err != nil {
		return nil, errors.Join(err, a.close())
	}
	return a, nil
}

func (a *apt) close() error { return os.RemoveAll(a.dir) }

func (a *apt) set(options ...string) {
	for _, option := range options {
		a.options = append(a.options, "--option", option)
	}
}

func (a *apt) command(program string, args ...string) command {
	return command{name: program, args: slices.Concat(a.options, args), env: []string{"LC_ALL=C"}}
}

// update fetches the lists of packages, and verifies their signatures.
func (a *apt) update(ctx context.Context) error {
	return a.command("apt-get", "update", "--error-on=any").run(ctx)
}

// choose returns apt's arguments for the packages, with the newest version that each one allows.
func (a *apt) choose(ctx context.Context, packages []kindrecipe.Package) ([]string, error) {
	if len(packages) == 0 {
		return nil, nil
	}
	args := []string{"madison"}
	for _, p := range packages {
		args = append(args, p.Name)
	}
	table, err := a.command("apt-cache", args...).output(ctx)
	if err != nil {
		return nil, err
	}
	offered := map[string][]string{}
	for line := range strings.Lines(table) { // NAME | VERSION | SOURCE, the newest first
		if fields := strings.Fields(line); len(fields) > 2 {
			offered[fields[0]] = append(offered[fields[0]], fields[2])
		}
	}
	var chosen []string
	var errs []error
	for _, p := range packages {
		versions := slices.Compact(offered[p.Name])
		i := slices.IndexFunc(versions, func(v string) bool { return v == p.Version || upstreamVersion(v) == p.Version })
		switch {
		case len(versions) == 0:
			errs = append(errs, p.Origin.Errorf("neither Debian nor a repository has the package %s; check its name, add its repository, or choose another Debian with --suite", p.Name))
		case p.Version == "":
			chosen = append(chosen, p.Name)
		case i < 0:
			errs = append(errs, p.Origin.Errorf("%s has no version %s, available: %s", p.Name, p.Version, strings.Join(versions, ", ")))
		default:
			chosen = append(chosen, p.Name+"="+versions[i])
		}
	}
	return chosen, errors.Join(errs...)
}

// download puts the packages that the system at root needs for wanted into the directory archives.
// wanted has names, and paths of packages, which are not copied.
func (a *apt) download(ctx context.Context, root, archives string, wanted []string) error {
	if err := os.MkdirAll(filepath.Join(archives, "partial"), 0o755); err != nil {
		return err
	}
	a.set("Dir::State::Status="+filepath.Join(root, "var/lib/dpkg/status"), "Dir::Cache::Archives="+archives)
	return a.command("apt-get", append([]string{"install", "--yes", "--download-only", "--no-install-recommends", "--no-remove"}, wanted...)...).run(ctx)
}

// checkRepository returns an error unless the repository can be reached, and its key has signed it.
func checkRepository(ctx context.Context, arch string, r kindrecipe.Repository) (err error) {
	a, err := newApt(arch, nil, []kindrecipe.Repository{r})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, a.close()) }()
	a.set("Acquire::Retries=1")
	if err = a.update(ctx); err == nil || ctx.Err() != nil {
		return err
	}
	// Debian 12 verifies with gpgv, and Debian 13 with sqv.
	switch output := err.Error(); {
	case strings.Contains(output, "NO_PUBKEY"), strings.Contains(output, "Missing key"):
		return r.Origin.At("key").Errorf("%s has not signed %s; get the right key from the repository's owner: %w", r.Key, r.URL, err)
	case strings.Contains(output, "is not signed"):
		return r.Origin.At("url").Errorf("%s has no valid signature; sign it, or name its package as a source with a checksum: %w", r.URL, err)
	}
	return r.Origin.At("url").Errorf("cannot read the suite %s of %s: %w", r.Suite, r.URL, err)
}
