package sbom

import (
	"cmp"
	"maps"
	"net/url"
	"os"
	"path"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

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

// rootOf returns the root of the system whose database a file is.
func (db database) rootOf(file string) (root string, found bool) {
	elements := strings.Split(file, "/")
	start := max(len(elements)-strings.Count(db.file, "/")-1, 0)
	found, _ = path.Match(db.file, strings.Join(elements[start:], "/")) // the patterns are valid
	return strings.Join(elements[:start], "/"), found
}

// packages returns the installed packages in a database of a system.
func (db database) packages(content string, s system) (installed []cdx.Component) {
	for paragraph := range strings.SplitSeq(content, "\n\n") {
		fields := keyed(paragraph, ":")
		name, version := fields[db.name], fields[db.version]
		if status := fields["Status"]; name == "" || status != "" && !strings.HasSuffix(status, " installed") {
			continue
		}
		// Scanners look up advisories by the distribution and the source package. Grype reads the
		// source from the qualifiers, and Trivy from its own properties.
		source, sourceVersion, _ := strings.Cut(strings.TrimSuffix(fields[db.source], ")"), " (")
		qualifiers := url.Values{
			"arch":     {fields[db.arch]},
			"distro":   {strings.Trim(s.name+"-"+s.version, "-")},
			"upstream": {strings.TrimSuffix(source+"@"+sourceVersion, "@")},
		}
		maps.DeleteFunc(qualifiers, func(_ string, values []string) bool { return values[0] == "" })
		c := library(db.ecosystem, name, version, strings.TrimSuffix("?"+qualifiers.Encode(), "?"))
		c.Properties = &[]cdx.Property{
			{Name: "aquasecurity:trivy:SrcName", Value: cmp.Or(source, name)},
			{Name: "aquasecurity:trivy:SrcVersion", Value: cmp.Or(sourceVersion, version)},
		}
		installed = append(installed, c)
	}
	return installed
}

func keyed(text, separator string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(line, separator)
		fields[key] = strings.Trim(value, " \"\n")
	}
	return fields
}

// system is a release of a distribution, such as debian 12.
type system struct{ name, version string }

// systemIn returns the system in a directory, or zero.
func systemIn(dir string) system {
	root, err := os.OpenRoot(dir) // an absolute link must not lead to this machine's file
	if err != nil {
		return system{}
	}
	defer root.Close()
	for _, name := range []string{"etc/os-release", "usr/lib/os-release"} {
		if content, err := root.ReadFile(name); err == nil {
			fields := keyed(string(content), "=")
			return system{fields["ID"], fields["VERSION_ID"]}
		}
	}
	return system{}
}
