package nodeimage

import (
	"os"
	"path/filepath"
	"strings"
)

// debianCodename returns the name of the Debian release at root, or "" for any other system.
func debianCodename(root string) string {
	text, err := os.ReadFile(filepath.Join(root, "etc/os-release"))
	if err != nil {
		return "" // a system without this file is not Debian
	}
	values := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[name] = strings.Trim(value, `"'`)
	}
	if values["ID"] != "debian" {
		return ""
	}
	return values["VERSION_CODENAME"]
}

// sourcesFor returns the lines of a sources.list for a suite, from the system at root. If the system
// does not list that suite, it takes the mirrors of its own Debian release, which serve the others too.
func sourcesFor(root, suite, arch string) ([]string, error) {
	all, err := machineSources(root)
	if err != nil {
		return nil, err
	}
	lines, err := chooseSources(all, suite, arch)
	if own := debianCodename(root); err != nil && own != "" {
		renameSuites(all, suite, own, "stable", "oldstable")
		return chooseSources(all, suite, arch)
	}
	return lines, err
}

// renameSuites replaces the given names of a release, also in suites such as "stable-security".
func renameSuites(all []aptSource, to string, from ...string) {
	for _, s := range all {
		for i, suite := range s.suites {
			for _, name := range from {
				if suite == name || strings.HasPrefix(suite, name+"-") {
					s.suites[i] = to + suite[len(name):]
				}
			}
		}
	}
}
