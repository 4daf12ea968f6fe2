// Package manual serves the manual as a web site with a search.
//
// The pages are the repository's Markdown files, so their links and anchors must work on a forge
// too. docs/README.md is the first page, and its lists are the navigation. The page
// docs/use/web.md has the address /manual/use/web.
//
// The site needs no sign-in, because it also explains how to sign in. It shows only embedded
// files, and knows nothing about the installation.
package manual

import (
	"io/fs"
	"path"
	"strings"

	"github.com/pleiad/pleiad"
	"github.com/pleiad/pleiad/docs"
)

const (
	home         = "/manual"
	contentsFile = "docs/README.md"
)

// Files returns the manual's pages, pictures and attachments by their paths in the repository.
func Files() (map[string][]byte, error) {
	files := map[string][]byte{}
	for dir, embedded := range map[string]fs.FS{"docs": docs.Files, ".": pleiad.Attachments} {
		err := fs.WalkDir(embedded, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			files[path.Join(dir, name)], err = fs.ReadFile(embedded, name)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}

// address returns the path at which the server offers a file of the repository.
func address(file string) string {
	if file == contentsFile {
		return home
	}
	return home + "/" + strings.TrimSuffix(strings.TrimPrefix(file, "docs/"), ".md")
}
