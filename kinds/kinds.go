// Package kinds contains the folders of the kinds of cluster that ship with Pleiad, and reads such
// folders. docs/develop/adding-a-kind.md describes them.
package kinds

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
)

const specFile = "kind.yaml"

// Shipped has a folder for each kind, named after its type in lower case.
//
//go:embed */*
var Shipped embed.FS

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
	definition, err := Definition(Folder("swarm"))
	if err != nil {
		panic(err) // cannot happen: the folder is embedded
	}
	// With endpoint.quorum, the running managers of those images would repeat steps.
	definition[specFile] = strings.Replace(definition[specFile], ", quorum: scripts/quorum.sh", "", 1)
	k, err := declared.Load(definition)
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
	return declared.Load(definition)
}

// Definition returns the part of a folder that servers need: kind.yaml, the scripts and the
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
	skip := func(name string) bool { return strings.HasPrefix(path.Base(name), ".") || folderfile.IsLeftover(name) }
	read := func(name string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || d.IsDir():
			return err
		}
		files[name], err = readText(folder, name)
		return err
	}
	for _, root := range []string{"scripts", "templates"} {
		if err := folderfile.Walk(folder, root, skip, read); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func readText(folder fs.FS, name string) (string, error) {
	data, err := fs.ReadFile(folder, name)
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
