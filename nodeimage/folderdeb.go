package nodeimage

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// debScripts is where the Debian package of a folder has the scripts of its recipe.
const debScripts = "usr/share/pleiad/recipe"

// fillFolderDeb writes the content of a folder's Debian package under root. The package depends on
// the recipe's packages, and repeats its actions when it is installed for the first time.
func (b folderBuilder) fillFolderDeb(root string, system installed, sources []software) error {
	r := b.release.recipe
	files, err := b.folder.nodeFiles(r.common)
	if err != nil {
		return err
	}
	delete(files, containerOnly)
	extra, err := b.addToDeb(root, system, sources, files)
	if err != nil {
		return err
	}
	return b.writeDebControl(root, extra)
}

// addToDeb writes the sources, the files and the scripts of the recipe's actions under root. It
// returns what the package's control files need for them.
func (b folderBuilder) addToDeb(root string, system installed, sources []software, own map[string]string) (extra debExtras, err error) {
	scripts, err := folderScripts()
	if err != nil {
		return extra, err
	}
	files := map[string]string{}
	maps.Copy(files, own)
	files[path.Join(debScripts, accountsScript)] = scripts[accountsScript]
	if b.folder.Script != "" {
		files[path.Join(debScripts, customizeScript)] = b.folder.Script
	}
	if err := addSoftware(root, sources, files); err != nil {
		return extra, err
	}
	extra.disabled = system.Disabled
	if extra.replaces, err = overwrittenPackages(system.entry.path("rootfs"), root); err != nil {
		return extra, err
	}
	for _, p := range b.folder.Packages {
		extra.depends = append(extra.depends, p.Name)
	}
	for _, s := range sources {
		if s.Package != "" {
			extra.depends = append(extra.depends, s.Package)
		}
	}
	for _, a := range b.folder.actions("/" + debScripts) {
		extra.setup = append(extra.setup, shellWords(a.args))
	}
	return extra, nil
}

// overwrittenPackages returns the packages of the system that own a file which is also under root.
// dpkg installs such a file only from a package that says that it replaces them.
func overwrittenPackages(system, root string) ([]string, error) {
	info := filepath.Join(system, "var/lib/dpkg/info")
	entries, err := os.ReadDir(info)
	if err != nil {
		return nil, err
	}
	owners := map[string]bool{}
	for _, e := range entries {
		name, isList := strings.CutSuffix(e.Name(), ".list")
		if !isList {
			continue
		}
		list, err := os.ReadFile(filepath.Join(info, e.Name()))
		if err != nil {
			return nil, err
		}
		name, _, _ = strings.Cut(name, ":") // the architecture
		for file := range strings.SplitSeq(string(list), "\n") {
			if found, err := os.Lstat(filepath.Join(root, file)); err == nil && !found.IsDir() {
				owners[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(owners)), nil
}

// shellWords quotes the words of a command for a shell.
func shellWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return join(quoted)
}
