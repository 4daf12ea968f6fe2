package nodeimage

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// baseStage is part of the base's cache key. Raise it when a change to this file
// changes the base system.
const baseStage = 1

// excluded lists directories of /usr/share that a node does not need.
var excluded = []string{"doc", "man", "info", "locale", "lintian"}

// clientPackages serve volumes and confine containers. They work only in a node that has a kernel to itself.
var clientPackages = []string{"apparmor", "nfs-common", "open-iscsi"}

const clientsScript = "machine/clients.sh"

// baseHook returns the script that finishes the Debian system of a recipe.
func baseHook(r *recipe) ([]byte, error) {
	script, err := fs.ReadFile(r.common, "customize.sh")
	if err != nil || !r.Base.Clients {
		return script, err
	}

	clients, err := embedded.ReadFile(clientsScript)

	return slices.Concat(script, clients), err
}

// base builds the Debian system of a node, as a stage of the cache c.
func (b *builder) base(ctx context.Context, c *cache, stage string) (_ entry, err error) {
	r := b.release.recipe
	script, err := baseHook(r)
	if err != nil {
		return entry{}, err
	}
	k, err := key("base", baseStage, r.Base, string(script), b.arch)
	if err != nil {
		return entry{}, err
	}
	step := b.report.start("base", "Debian "+r.Base.Suite)
	e, cached := c.find(stage, k)
	cached = cached && !b.options.Refresh
	defer func() { step.end(e, cached, err) }()
	if cached {
		return e, nil
	}
	sources, err := b.sources(ctx)
	if err != nil {
		return entry{}, err
	}
	e, err = c.make(stage, k, func(dir string) (string, error) {
		hook := filepath.Join(dir, "customize.sh")
		if err := os.WriteFile(hook, script, 0o755); err != nil {
			return "", err
		}
		defer os.Remove(hook)
		return b.bootstrap(ctx, filepath.Join(dir, "rootfs"), hook, sources, step)
	})
	return e, err
}

// sources returns the lines of the sources.list for the build.
func (b *builder) sources(ctx context.Context) ([]string, error) {
	suite := b.release.recipe.Base.Suite
	if b.options.Mirror != "" {
		return mirrorSources(b.options.Mirror, suite)
	}
	return sourcesFor("/", suite, b.arch)
}

func (b *builder) bootstrap(ctx context.Context, root, hook string, sources []string, step *step) (string, error) {
	base := b.release.recipe.Base
	if base.Clients {
		base.Packages = slices.Concat(base.Packages, clientPackages)
	}

	args := []string{
		"--verbose", "--mode=root", "--variant=minbase", "--format=directory", "--architectures=" + b.arch,
		"--include=" + strings.Join(base.Packages, ","),
		"--aptopt=Acquire::Languages \"none\"",
	}
	proxies, err := aptNetwork(ctx)
	if err != nil {
		return "", err
	}
	for _, option := range proxies {
		args = append(args, "--aptopt="+option)
	}
	for _, dir := range excluded {
		args = append(args, "--dpkgopt=path-exclude=/usr/share/"+dir+"/*")
	}
	// mmdebstrap passes the hook to a shell, so quote its path.
	args = append(args, "--customize-hook='"+strings.ReplaceAll(hook, "'", `'\''`)+`' "$1"`, base.Suite, root, "-")
	err = command{
		name: "mmdebstrap", args: args,
		stdin: strings.NewReader(strings.Join(sources, "\n") + "\n"),
		line:  (&bootstrapProgress{step: step}).line,
	}.run(ctx)
	if err != nil {
		return "", err
	}
	// The packages and their versions identify the base.
	packages, err := command{
		name: "chroot", args: []string{root, "dpkg-query", "-W", "-f", "${Package} ${Version} ${Architecture}\n"},
	}.output(ctx)
	if err != nil {
		return "", err
	}
	list := strings.Split(packages, "\n")
	slices.Sort(list)
	return key(baseStage, list)
}

// bootstrapProgress reports the progress of mmdebstrap from its output. Debian is
// installed in two parts, essential packages first. The number of the others is only
// known when their part begins, so each part is counted separately.
type bootstrapProgress struct {
	step             *step
	phase            string
	installed, total int
}

var newlyInstalled = regexp.MustCompile(`^[0-9]+ upgraded, ([0-9]+) newly installed`)

func (p *bootstrapProgress) line(line string) {
	if phase, ok := strings.CutPrefix(line, "I: "); ok {
		p.phase = strings.TrimSuffix(phase, "...")
		p.step.phase(p.phase)
	} else if m := newlyInstalled.FindStringSubmatch(line); m != nil {
		p.installed = 0
		p.total, _ = strconv.Atoi(m[1]) // the expression only matches digits
	} else if strings.HasPrefix(line, "Setting up ") {
		p.installed++
		p.step.progress(fmt.Sprintf("%s, %d of %d", p.phase, p.installed, max(p.installed, p.total)))
	}
}

// aptNetwork returns the options of this machine's apt for reaching a mirror, such
// as proxies and certificates.
func aptNetwork(ctx context.Context) ([]string, error) {
	out, err := command{name: "apt-config", args: []string{"dump", "--no-empty", "Acquire"}}.output(ctx)
	if err != nil {
		return nil, err
	}
	var options []string
	for line := range strings.Lines(out) {
		line = strings.TrimSuffix(strings.TrimSpace(line), ";")
		if name, _, ok := strings.Cut(line, " "); ok && (strings.HasPrefix(name, "Acquire::http::") || strings.HasPrefix(name, "Acquire::https::")) {
			options = append(options, line)
		}
	}
	return options, nil
}
