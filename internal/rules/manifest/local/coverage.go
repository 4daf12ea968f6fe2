package local

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// coverage is what a Loader has read, and what it may have missed.
type coverage struct {
	// root is the folder that the server's names of files start in: that of the Set document, if there is one.
	root string
	// read has the absolute paths of the files with content, and blank the paths of the others.
	read  map[string]bool
	blank []string
	links []string
}

func coverageOf(paths []string, files []file, links []string) coverage {
	c := coverage{root: filepath.Dir(absolute(slices.Min(paths))), read: map[string]bool{}}
	for _, f := range withoutSecrets(slices.Clone(files)) {
		if f.isBlank {
			c.blank = append(c.blank, f.path)
		} else {
			c.read[absolute(f.path)] = true
		}
	}

	for _, link := range links {
		if !slices.ContainsFunc(paths, func(path string) bool { return isSameFile(path, link) }) {
			c.links = append(c.links, link)
		}
	}
	return c
}

func isSameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}

// mayHideDocuments reports whether a link leads to a folder, or to nothing.
func mayHideDocuments(link string) bool {
	info, err := os.Stat(link)
	return err != nil || info.IsDir()
}

// relative returns the server's name for a file, which is the same in each copy of the folder.
func (c coverage) relative(path string) string {
	name, err := filepath.Rel(c.root, absolute(path))
	if err != nil || path == Stdin {
		return ""
	}
	return filepath.ToSlash(name)
}

// Warnings names the links whose files were not read.
func (c coverage) Warnings() (all []string) {
	for _, link := range c.links {
		all = append(all, fmt.Sprintf("%s is a symbolic link, and is not followed; to apply its files, add -f %s", link, link))
	}
	return all
}

// Doubt says why an object that the files lack may only have been missed, or returns "". origin is the server's
// name for the file that it was last applied from, if that is known.
func (c coverage) Doubt(origin string) string {
	path := filepath.Join(c.root, filepath.FromSlash(origin))
	if origin != "" && c.wasRead(path) {
		return ""
	}

	_, err := os.Stat(path)
	switch isBlank := slices.ContainsFunc(c.blank, func(blank string) bool { return absolute(blank) == path }); {
	case origin != "" && err == nil && !isBlank:
		return fmt.Sprintf("it was applied from %s, which still exists but was not read; add that file with -f, or remove it", path)
	case isBlank:
		return emptyFile(path)
	case len(c.blank) > 0:
		return emptyFile(c.blank[0])
	case len(c.links) > 0:
		return fmt.Sprintf("the symbolic link %s was not followed; add it with -f, or remove it", c.links[0])
	}
	return ""
}

// wasRead also recognizes a file under another path.
func (c coverage) wasRead(path string) bool {
	if c.read[path] {
		return true
	}
	for other := range c.read {
		if filepath.Base(other) == filepath.Base(path) && isSameFile(other, path) {
			return true
		}
	}
	return false
}

func emptyFile(path string) string {
	if path == Stdin {
		return "standard input is empty, as if its program had failed; pass at least a comment"
	}
	return path + " is empty, as if the program that writes it had failed; remove the file, or write a comment into it"
}
