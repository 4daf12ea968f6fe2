// Package folderfile finds the files in folders that people write, such as those of kinds and add-ons,
// among what their systems and editors leave there.
package folderfile

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// IsYAML reports whether a file's name says that it has YAML or JSON.
func IsYAML(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(path.Ext(name)))
}

// Stem returns a file's name in lower case and without its extension.
func Stem(name string) string { return strings.ToLower(strings.TrimSuffix(name, path.Ext(name))) }

// Find returns the name under which a folder has a file such as kind.yaml: in any case, and with
// any extension that IsYAML accepts. If there is none, the error wraps fs.ErrNotExist.
func Find(folder fs.FS, name string) (string, error) {
	entries, err := fs.ReadDir(folder, ".")
	if err != nil {
		return "", err
	}
	var found []string
	for _, e := range entries {
		if IsYAML(e.Name()) && Stem(e.Name()) == Stem(name) {
			found = append(found, e.Name())
		}
	}
	switch len(found) {
	case 0:
		return "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("%s:1: the folder also has %s; remove one of them", found[0], found[1])
}

// Read returns the name and the content of the file that Find finds.
func Read(folder fs.FS, name string) (string, []byte, error) {
	name, err := Find(folder, name)
	if err != nil {
		return "", nil, err
	}
	data, err := userfile.ReadIn(folder, name, userfile.Medium)
	return name, data, err
}

// Patterns for names in lower case.
var (
	litter = []string{
		"._*", ".ds_store", "__macosx", "thumbs.db", "desktop.ini", "*:zone.identifier",
		"*~", ".#*", "#*#", ".*.sw[a-p]",
	}
	leftovers = []string{"*.bak", "*.orig", "*.rej", ".git", ".gitkeep", ".keep", ".gitignore", ".gitattributes"}
)

// IsLitter reports whether a system or an editor has created a file or a directory by itself.
func IsLitter(name string) bool { return matches(litter, name) }

// IsLeftover is like IsLitter, and adds backups and Git's files. Use it where those cannot be meant as content.
func IsLeftover(name string) bool { return IsLitter(name) || matches(leftovers, name) }

func matches(patterns []string, name string) bool {
	name = strings.ToLower(path.Base(name))
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matched, _ := path.Match(pattern, name) // the patterns are valid
		return matched
	})
}

// Walk is like fs.WalkDir, without the files and directories for which skip is true. It refuses a root in
// another case, which only some systems would find.
func Walk(folder fs.FS, root string, skip func(name string) bool, visit fs.WalkDirFunc) error {
	entries, _ := fs.ReadDir(folder, ".") // WalkDir reports the error
	if e := input.Find(entries, root, fs.DirEntry.Name); e != nil && (*e).Name() != root && strings.EqualFold((*e).Name(), root) {
		return fmt.Errorf("%s:1: the name must be in lower case; rename it to %s", (*e).Name(), root)
	}
	return fs.WalkDir(folder, root, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || !skip(name):
			return visit(name, d, err)
		case d.IsDir():
			return fs.SkipDir
		}
		return nil
	})
}
