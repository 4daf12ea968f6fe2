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
	"path"
	"path/filepath"
	"slices"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// List collects software. The zero value is ready.
type List struct{ byRef map[string]cdx.Component }

func (l *List) add(c cdx.Component) {
	if l.byRef == nil {
		l.byRef = map[string]cdx.Component{}
	}
	c.BOMRef = cmp.Or(c.PackageURL, string(c.Type)+":"+c.Name+"@"+c.Version)
	l.byRef[c.BOMRef] = c
}

func (l *List) addLibrary(ecosystem, name, version, qualifiers string) {
	purl := fmt.Sprintf("pkg:%s/%s@%s%s", ecosystem, strings.ReplaceAll(name, "+", "%2B"), url.QueryEscape(version), qualifiers)
	l.add(cdx.Component{Type: cdx.ComponentTypeLibrary, Name: name, Version: version, PackageURL: purl})
}

// AddApplication adds software that only its name and version identify.
func (l *List) AddApplication(name, version string) {
	l.add(cdx.Component{Type: cdx.ComponentTypeApplication, Name: name, Version: version})
}

// AddContainer adds a container image, whose reference ends with its digest.
func (l *List) AddContainer(reference string) {
	name, digest, _ := strings.Cut(reference, "@")
	l.add(cdx.Component{Type: cdx.ComponentTypeContainer, Name: name, Version: digest})
}

// AddTree adds all that it finds below a directory.
func (l *List) AddTree(ctx context.Context, root string) error {
	return filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err = cmp.Or(err, ctx.Err()); err != nil || !d.Type().IsRegular() {
			return err
		}
		for _, db := range databases {
			if system, found := db.systemOf(file); found {
				content, err := os.ReadFile(file)
				l.addPackages(db, string(content), distribution(system))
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
	l.addPackages(databases[0], status, distribution(root))
}

// AddProgram adds the modules of a Go program. It ignores any other file.
func (l *List) AddProgram(file string) {
	info, err := buildinfo.ReadFile(file)
	if err != nil {
		return
	}
	goVersion, _, _ := strings.Cut(strings.TrimPrefix(info.GoVersion, "go"), " ")
	l.addLibrary("golang", "stdlib", goVersion, "")
	hasVersion := func(version string) bool { return strings.HasPrefix(version, "v") }
	for _, m := range append(info.Deps, &info.Main) {
		if m.Replace != nil && hasVersion(m.Replace.Version) { // a patched copy has none, and keeps the original's
			m = m.Replace
		}
		if hasVersion(m.Version) {
			l.addLibrary("golang", m.Path, m.Version, "")
		}
	}
}

// database is where and how a distribution lists its installed packages, each in a paragraph of "KEY:VALUE" lines.
type database struct {
	file                        string // a pattern
	ecosystem                   string
	name, version, arch, source string // keys
}

var databases = []database{
	{"var/lib/dpkg/status", "deb/debian", "Package", "Version", "Architecture", "Source"},
	{"var/lib/dpkg/status.d/*", "deb/debian", "Package", "Version", "Architecture", "Source"}, // distroless images
	{"lib/apk/db/installed", "apk/alpine", "P", "V", "A", "o"},
}

// systemOf returns the root of the system whose database a file is.
func (db database) systemOf(file string) (root string, found bool) {
	elements := strings.Split(file, "/")
	start := max(len(elements)-strings.Count(db.file, "/")-1, 0)
	found, _ = path.Match(db.file, strings.Join(elements[start:], "/")) // the patterns are valid
	return strings.Join(elements[:start], "/"), found
}

func (l *List) addPackages(db database, content, distro string) {
	for paragraph := range strings.SplitSeq(content, "\n\n") {
		fields := keyed(paragraph, ":")
		if status := fields["Status"]; fields[db.name] == "" || status != "" && !strings.HasSuffix(status, " installed") {
			continue
		}
		// Scanners look up advisories by the distribution and the source package.
		qualifiers := url.Values{"arch": {fields[db.arch]}, "distro": {distro}, "upstream": {strings.Split(fields[db.source], " ")[0]}}
		maps.DeleteFunc(qualifiers, func(_ string, values []string) bool { return values[0] == "" })
		l.addLibrary(db.ecosystem, fields[db.name], fields[db.version], strings.TrimSuffix("?"+qualifiers.Encode(), "?"))
	}
}

func keyed(text, separator string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(line, separator)
		fields[key] = strings.Trim(value, " \"\n")
	}
	return fields
}

// distribution returns the name and release of the system in a directory, such as debian-12, or "".
func distribution(dir string) string {
	root, err := os.OpenRoot(dir) // an absolute link must not lead to this machine's file
	if err != nil {
		return ""
	}
	defer root.Close()
	for _, name := range []string{"etc/os-release", "usr/lib/os-release"} {
		if content, err := root.ReadFile(name); err == nil {
			fields := keyed(string(content), "=")
			return strings.Trim(fields["ID"]+"-"+fields["VERSION_ID"], "-")
		}
	}
	return ""
}

// Write writes the document for an image. It has no time, so the same software gives the same bytes.
func (l *List) Write(w io.Writer, name, version string) error {
	components := make([]cdx.Component, 0, len(l.byRef))
	for _, ref := range slices.Sorted(maps.Keys(l.byRef)) {
		components = append(components, l.byRef[ref])
	}
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Component: &cdx.Component{Type: cdx.ComponentTypePlatform, Name: name, Version: version}}
	bom.Components = &components
	return cdx.NewBOMEncoder(w, cdx.BOMFileFormatJSON).SetPretty(true).SetEscapeHTML(false).EncodeVersion(bom, cdx.SpecVersion1_6)
}
