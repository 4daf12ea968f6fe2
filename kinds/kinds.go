// Package kinds contains the folders of the kinds of cluster that ship with Pleiad, and reads such
// folders. docs/develop/adding-a-kind.md describes them.
package kinds

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/model"
)

const specFile = "kind.yaml"

// Shipped has a folder for each kind, named after its type in lower case.
//
//go:embed */*
var Shipped embed.FS

// retryFile is a script that every folder can include. It goes into the image like the folder's own, so a later
// release does not change the scripts of running nodes.
const retryFile = "scripts/pleiad/retry.sh"

//go:embed retry.sh
var retryScript string

// Folder returns the folder of a kind that ships with Pleiad, or nil.
func Folder(clusterType string) fs.FS {
	name := strings.ToLower(clusterType)
	if _, err := fs.Stat(Shipped, name+"/kind.yaml"); err != nil {
		return nil
	}
	folder, _ := fs.Sub(Shipped, name) // Stat has accepted the name
	return folder
}

// Swarm returns the kind for Swarm's images from releases whose images did not carry their kind.
var Swarm = sync.OnceValue(func() *declared.Kind {
	k, err := Load(Folder("swarm"))
	if err != nil {
		panic(err) // cannot happen: the tests load the same folder
	}
	return k
})

// Load returns the kind that a folder describes.
func Load(folder fs.FS) (*declared.Kind, error) {
	definition, err := Definition(folder)
	if err != nil {
		return nil, err
	}
	k, err := declared.Load(definition)
	if name, _ := folderfile.Find(folder, specFile); err != nil && name != specFile { // Definition has found it
		err = errors.New(strings.ReplaceAll(err.Error(), specFile+":", name+":"))
	}
	return k, err
}

// Definition returns the part of a folder that servers need: kind.yaml, parameters.yaml, the scripts and the
// templates, by path. The texts are UTF-8 with Unix line ends, however they were saved.
func Definition(folder fs.FS) (map[string]string, error) {
	spec, err := folderfile.Find(folder, specFile)
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	if files[specFile], err = readText(folder, spec); err != nil {
		return nil, err
	}

	table, err := folderfile.Find(folder, declared.ParametersFile)
	if err == nil {
		files[declared.ParametersFile], err = readText(folder, table)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	skip := func(name string) bool { return strings.HasPrefix(path.Base(name), ".") || folderfile.IsLeftover(name) }
	total := 0
	read := func(name string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || d.IsDir():
			return err
		}
		files[name], err = readText(folder, name)
		if total += len(files[name]); total > int(userfile.Medium) { // Load names the exact size of less
			return fmt.Errorf("%s:1: the scripts and templates have more than the limit of %d bytes; move large files to files/", name, model.MaxDefinitionSize)
		}
		return err
	}
	for _, root := range []string{"scripts", "templates"} {
		if err := folderfile.Walk(folder, root, skip, read); err != nil {
			return nil, err
		}
	}
	if slices.ContainsFunc(slices.Collect(maps.Values(files)), func(text string) bool { return strings.Contains(text, retryFile) }) {
		files[retryFile] = cmp.Or(files[retryFile], retryScript)
	}
	return files, nil
}

func readText(folder fs.FS, name string) (string, error) {
	data, err := userfile.ReadIn(folder, name, userfile.Small)
	if err != nil {
		return "", err
	}
	text, err := input.Text(data)
	if err != nil {
		line := 1 + slices.IndexFunc(bytes.Split(data, []byte("\n")), func(line []byte) bool { return !utf8.Valid(line) })
		return "", fmt.Errorf("%s:%d: the file is not text in UTF-8; save it in that encoding, or move it to files/", name, max(line, 1))
	}
	return text, nil
}
