package nodeimage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

// mainComponent is the component whose version is the image's.
const mainComponent = "kubernetes"

// derive returns the release of a version that the recipe does not list. It has the other components
// of the closest release that the recipe does list.
func (r *recipe) derive(version string) (*release, error) {
	minor := semver.MajorMinor(version)
	switch {
	case version != semver.Canonical(version):
		return nil, fmt.Errorf("unknown version %q; name a patch release, such as %s", version, r.Releases[0].Version)
	case semver.Major(version) != semver.Major(r.Oldest) || semver.Compare(minor, r.Oldest) < 0:
		return nil, fmt.Errorf("unknown version %q; choose a release of Kubernetes from %s.0 on, such as %s", version, r.Oldest, r.Releases[0].Version)
	}
	closest := slices.IndexFunc(r.Releases, func(e releaseEntry) bool { return semver.Compare(semver.MajorMinor(e.Version), minor) <= 0 })
	if closest < 0 {
		closest = len(r.Releases) - 1
	}
	rel, err := r.resolve(&r.Releases[closest])
	if err != nil {
		return nil, err
	}
	rel.tags = maps.Clone(rel.tags)
	for image, tag := range rel.tags {
		if tag == rel.version {
			rel.tags[image] = version
		}
	}
	for i, c := range rel.components {
		if c.Name == mainComponent {
			rel.components[i].setVersion(version)
		}
	}
	rel.version = version
	return rel, nil
}

// warnings says if the release is of a minor version that did not exist when the recipe was written.
func (rel *release) warnings() []string {
	newest := semver.MajorMinor(rel.recipe.Releases[0].Version)
	if semver.Compare(semver.MajorMinor(rel.version), newest) <= 0 {
		return nil
	}
	return []string{fmt.Sprintf("this release of Pleiad knows Kubernetes up to %s; try %s on a test cluster first", newest, rel.version)}
}

// moduleInfo is the answer of "go list -m -json".
type moduleInfo struct {
	Time     time.Time
	GoMod    string // the path of its go.mod
	Versions []string
}

func describeModule(ctx context.Context, args ...string) (info moduleInfo, err error) {
	list := command{name: "go", args: append([]string{"list", "-m", "-json"}, args...), dir: "/", env: []string{"GOFLAGS=", "GOWORK=off"}}
	var out string
	err = retryDownload(ctx, func() (err error) {
		out, err = list.output(ctx)
		return err
	})
	if err != nil {
		return info, err
	}
	return info, json.Unmarshal([]byte(out), &info)
}

// repin rewrites the go.mod in dir for the component's version, which is not the pinned one. It
// returns the time of that version. The go command adds the dependencies that the project asks for,
// and verifies them with Go's checksum database.
func (c component) repin(ctx context.Context, dir string) (date string, err error) {
	info, err := describeModule(ctx, c.Requires+"@"+c.Version)
	if err != nil {
		return "", c.explainAbsence(ctx, err)
	}
	file := filepath.Join(dir, "go.mod")
	pinned, err1 := os.ReadFile(file)
	theirs, err2 := os.ReadFile(info.GoMod)
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	mod, err := c.goModFor(pinned, theirs)
	if err != nil {
		return "", err
	}
	return info.Time.UTC().Format(time.RFC3339), os.WriteFile(file, mod, 0o644)
}

// explainAbsence tells a version that does not exist from a proxy that does not answer.
func (c component) explainAbsence(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return err
	}
	info, listErr := describeModule(ctx, "-versions", c.Requires+"@"+c.pinned)
	if listErr != nil || len(info.Versions) == 0 || slices.Contains(info.Versions, c.Version) {
		return fmt.Errorf("%s %s: check the module proxy in \"go env GOPROXY\", or pass --from upstream: %w", c.Name, c.Version, err)
	}
	releases := slices.DeleteFunc(info.Versions, func(v string) bool { return semver.Prerelease(v) != "" })
	closest := c.pinned
	for _, v := range releases { // the oldest first
		if semver.Compare(semver.MajorMinor(v), semver.MajorMinor(c.Version)) <= 0 {
			closest = v
		}
	}
	return fmt.Errorf("the Go module proxy has no version %s of %s; choose one that exists, such as %s", c.Version, c.Name, closest)
}

// goModFor returns a go.mod that requires only the component's own modules. pinned is the
// recipe's go.mod, and theirs the one of the component's version.
func (c component) goModFor(pinned, theirs []byte) ([]byte, error) {
	ours, err1 := modfile.Parse("module.mod", pinned, nil)
	project, err2 := modfile.Parse(c.Requires+"/go.mod", theirs, nil)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	mod := new(modfile.File)
	errs := []error{mod.AddModuleStmt("pleiad.local/nodeimage/" + c.Name)}
	if ours.Go != nil {
		errs = append(errs, mod.AddGoStmt(ours.Go.Version))
	}
	for _, d := range ours.Godebug {
		errs = append(errs, mod.AddGodebug(d.Key, d.Value))
	}
	for _, r := range ours.Require {
		if c.isBuiltFrom(r.Mod.Path) {
			errs = append(errs, mod.AddRequire(r.Mod.Path, c.Version))
		}
	}
	// Kubernetes v1.X.Y requires its libraries from its own tree, and publishes them as v0.X.Y.
	for _, r := range project.Replace {
		if strings.HasPrefix(r.New.Path, "./staging/") {
			errs = append(errs, mod.AddReplace(r.Old.Path, "", r.Old.Path, "v0"+strings.TrimPrefix(c.Version, "v1")))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return mod.Format()
}

func (c component) isBuiltFrom(module string) bool {
	return module == c.Requires || slices.ContainsFunc(c.Binaries, func(bin binary) bool { return bin.Package == module })
}
