package main

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

const module = "github.com/pleiad/pleiad"

const licensesName = "THIRD-PARTY-LICENSES.txt"

func (r *release) licensesFile() string { return filepath.Join(r.work, licensesName) }
func (r *release) sbomFile() string     { return filepath.Join(r.out, "pleiad_"+r.version+".cdx.json") }

// listDependencies writes the SBOM and the licenses of everything that the programs contain.
func (r *release) listDependencies(ctx context.Context) error {
	var programs []string
	for _, platform := range r.platforms {
		programs = append(append(programs, r.programs[platform]), r.nodePrograms[platform]...)
		if arch, isLinux := strings.CutPrefix(platform, "linux/"); isLinux {
			programs = append(programs, r.machineProgram(arch))
		}
	}
	components, licenses, err := goDependencies(ctx, ".", programs)
	if err != nil {
		return err
	}
	page, err := pagePackages()
	if err != nil {
		return err
	}
	if err := r.writeSBOM(r.sbomFile(), module, append(components, page...)); err != nil {
		return err
	}
	pageLicenses, err := os.ReadFile("web/dist/licenses.txt")
	if err != nil {
		return err
	}
	return write(r.licensesFile(), append(licenses, pageLicenses...))
}

// goDependencies returns what the programs of the module in a directory contain, and the texts of those licenses.
func goDependencies(ctx context.Context, dir string, programs []string) ([]cdx.Component, []byte, error) {
	modules := map[string]string{}
	var goVersion string
	for _, program := range programs {
		info, err := buildinfo.ReadFile(program)
		if err != nil {
			return nil, nil, err
		}
		goVersion = strings.TrimPrefix(info.GoVersion, "go")
		for _, m := range append(info.Deps, &info.Main) {
			modules[m.Path] = m.Version
		}
	}
	maps.DeleteFunc(modules, func(path, _ string) bool { return path == module || strings.HasPrefix(path, module+"/") })
	paths := slices.Sorted(maps.Keys(modules))
	components := []cdx.Component{library("golang", "stdlib", goVersion)}
	for _, path := range paths {
		components = append(components, library("golang", path, modules[path]))
	}
	licenses, err := licensesOf(ctx, dir, paths)
	return components, licenses, err
}

func library(ecosystem, name, version string) cdx.Component {
	escape := strings.NewReplacer("@", "%40", "+", "%2B").Replace
	url := "pkg:" + ecosystem + "/" + escape(name) + "@" + escape(version)
	return cdx.Component{Type: cdx.ComponentTypeLibrary, Name: name, Version: version, BOMRef: url, PackageURL: url}
}

// pagePackages returns the npm packages that the web page contains.
func pagePackages() (all []cdx.Component, err error) {
	content, err := os.ReadFile("web/package-lock.json")
	if err != nil {
		return nil, err
	}
	var lock struct {
		Packages map[string]struct {
			Version, License string
			Dev              bool
		}
	}
	if err := json.Unmarshal(content, &lock); err != nil {
		return nil, fmt.Errorf("web/package-lock.json: %w", err)
	}
	for _, dir := range slices.Sorted(maps.Keys(lock.Packages)) {
		const parent = "node_modules/"
		if p, at := lock.Packages[dir], strings.LastIndex(dir, parent); at >= 0 && !p.Dev {
			c := library("npm", dir[at+len(parent):], p.Version)
			if p.License != "" {
				c.Licenses = &cdx.Licenses{{Expression: p.License}}
			}
			all = append(all, c)
		}
	}
	return all, nil
}

func (r *release) writeSBOM(path, name string, components []cdx.Component) error {
	own := library("golang", name, "v"+r.version)
	own.Type, own.Licenses = cdx.ComponentTypeApplication, &cdx.Licenses{{Expression: "Apache-2.0"}}
	bom := cdx.NewBOM()
	bom.Metadata, bom.Components = &cdx.Metadata{Timestamp: r.date.Format(time.RFC3339), Component: &own}, &components
	var out bytes.Buffer
	if err := cdx.NewBOMEncoder(&out, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_6); err != nil {
		return err
	}
	return write(path, out.Bytes())
}

var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)([.-].*)?$`)

// licensesOf returns the license texts of Go, and of modules that the one in root requires.
func licensesOf(ctx context.Context, root string, modules []string) ([]byte, error) {
	goRoot, err := output(ctx, nil, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	dirs, err := output(ctx, nil, "go", append([]string{"-C", root, "list", "-m", "-f", "{{.Path}} {{.Dir}}"}, modules...)...)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	for line := range strings.Lines("Go " + string(goRoot) + string(dirs)) {
		name, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		texts, err := licensesIn(dir)
		if err != nil {
			return nil, fmt.Errorf("license of %s: %w", name, err)
		}
		fmt.Fprintf(&out, "# %s\n\n%s\n", name, texts)
	}
	return out.Bytes(), nil
}

func licensesIn(dir string) (texts []byte, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() || !licenseFile.MatchString(e.Name()) || filepath.Ext(e.Name()) == ".go" {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, err
		}
		texts = append(append(texts, text...), '\n')
	}
	if len(texts) == 0 {
		return nil, fmt.Errorf("%s has no license file", dir)
	}
	return texts, nil
}
