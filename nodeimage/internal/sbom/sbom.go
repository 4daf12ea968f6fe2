// Package sbom lists the software in a root file system as a CycloneDX document. It finds the packages of
// Debian and Alpine and the modules of Go programs, also in unpacked container images.
package sbom

import (
	"cmp"
	"context"
	"debug/buildinfo"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// List collects software. The zero value is ready.
type List struct {
	own components
	// contained has the packages of container images. The document nests them, because Trivy takes all
	// packages at the top for those of one system, and refuses a mix of Debian's and Alpine's.
	contained components
}

// components are components by their reference in the document.
type components map[string]cdx.Component

func (to *components) add(list ...cdx.Component) {
	if *to == nil {
		*to = components{}
	}
	for _, c := range list {
		(*to)[cmp.Or(c.PackageURL, string(c.Type)+":"+c.Name+"@"+c.Version)] = c
	}
}

// sorted puts a prefix before the references, which must be unique in a document.
func (cs components) sorted(prefix string) []cdx.Component {
	list := make([]cdx.Component, 0, len(cs))
	for _, ref := range slices.Sorted(maps.Keys(cs)) {
		c := cs[ref]
		c.BOMRef = prefix + ref
		list = append(list, c)
	}
	return list
}

func library(ecosystem, name, version, qualifiers string) cdx.Component {
	purl := fmt.Sprintf("pkg:%s/%s@%s%s", ecosystem, strings.ReplaceAll(name, "+", "%2B"), url.QueryEscape(version), qualifiers)
	return cdx.Component{Type: cdx.ComponentTypeLibrary, Name: name, Version: version, PackageURL: purl}
}

// AddApplication adds software that only its name and version identify.
func (l *List) AddApplication(name, version string) {
	l.own.add(cdx.Component{Type: cdx.ComponentTypeApplication, Name: name, Version: version})
}

// AddLibrary adds a package of an ecosystem such as maven.
func (l *List) AddLibrary(ecosystem, name, version string) {
	l.own.add(library(ecosystem, name, version, ""))
}

// AddContainer adds a container image, whose reference ends with its digest.
func (l *List) AddContainer(reference string) {
	name, digest, _ := strings.Cut(reference, "@")
	l.own.add(cdx.Component{Type: cdx.ComponentTypeContainer, Name: name, Version: digest})
}

// AddTree adds the system in a directory, and all that it finds below it.
func (l *List) AddTree(ctx context.Context, root string) error {
	root = filepath.Clean(root)
	if s := systemIn(root); s.name != "" {
		l.own.add(cdx.Component{Type: cdx.ComponentTypeOS, Name: s.name, Version: s.version})
	}
	return filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err = cmp.Or(err, ctx.Err()); err != nil || !d.Type().IsRegular() {
			return err
		}
		for _, db := range databases {
			if dir, found := db.rootOf(file); found {
				to := &l.contained
				if dir == root {
					to = &l.own
				}
				content, err := os.ReadFile(file)
				to.add(db.packages(string(content), systemIn(dir))...)
				return err
			}
		}
		info, err := d.Info()
		if err == nil && info.Mode()&0o111 != 0 {
			l.AddProgram(file)
		}
		return err
	})
}

// AddDebianStatus adds the packages in the status file of dpkg, for the system whose root is given.
func (l *List) AddDebianStatus(status, root string) {
	l.own.add(databases[0].packages(status, systemIn(root))...)
}

// AddProgram adds the modules of a Go program. It ignores any other file.
func (l *List) AddProgram(file string) {
	info, err := buildinfo.ReadFile(file)
	if err != nil {
		return
	}
	goVersion, _, _ := strings.Cut(strings.TrimPrefix(info.GoVersion, "go"), " ")
	l.own.add(library("golang", "stdlib", goVersion, ""))
	hasVersion := func(version string) bool { return strings.HasPrefix(version, "v") }
	for _, m := range append(info.Deps, &info.Main) {
		if m.Replace != nil && hasVersion(m.Replace.Version) { // a patched copy has none, and keeps the original's
			m = m.Replace
		}
		if hasVersion(m.Version) {
			l.own.add(library("golang", m.Path, m.Version, ""))
		}
	}
}

// Write writes the document for an image. It has no time, so the same software gives the same bytes.
func (l *List) Write(w io.Writer, name, version string) error {
	all := l.own.sorted("")
	if contained := l.contained.sorted("containers/"); len(contained) > 0 {
		all = append(all, cdx.Component{BOMRef: "containers", Type: cdx.ComponentTypeContainer, Name: "container images", Components: &contained})
	}
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Component: &cdx.Component{Type: cdx.ComponentTypePlatform, Name: name, Version: version}}
	bom.Components = &all
	return cdx.NewBOMEncoder(w, cdx.BOMFileFormatJSON).SetPretty(true).SetEscapeHTML(false).EncodeVersion(bom, cdx.SpecVersion1_6)
}
