package source

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// InstallConda adds a whole conda package to the environment that the image has at prefix. to is the image's root,
// next to which it needs temporary space. It runs none of the package's scripts.
func InstallConda(ctx context.Context, file, arch, prefix, to string) (_ Info, err error) {
	work, err := os.MkdirTemp(filepath.Dir(to), "extracted-")
	if err != nil {
		return Info{}, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()

	tree, err := os.OpenRoot(work)
	if err != nil {
		return Info{}, err
	}
	defer tree.Close()

	p, err := extractConda(ctx, file, arch, tree)
	if err != nil {
		return Info{}, err
	}
	if err := p.relocate(tree, path.Clean(prefix)); err != nil {
		return Info{}, err
	}
	if err := tree.RemoveAll("info"); err != nil {
		return Info{}, err
	}

	return Info{p.Version, p.License}, mergeAt(work, to, strings.Trim(prefix, "/"))
}

func extractConda(ctx context.Context, file, arch string, tree *os.Root) (p condaPackage, _ error) {
	f, err := os.Open(file)
	if err != nil {
		return p, err
	}
	defer f.Close()

	x := &extractor{root: tree}
	if err := x.file(ctx, f); err != nil {
		return p, err
	}
	if _, err := x.paths(); err != nil {
		return p, err
	}

	switch p, err = readConda(tree.FS(), arch); {
	case err != nil:
		return p, err
	case p.Version == "":
		return p, errors.New("it is not a conda package; remove its line")
	}
	if _, err := tree.Stat("site-packages"); !errors.Is(err, fs.ErrNotExist) {
		return p, errors.New("it is a library for any Python, which only conda can install; remove its line, and take Debian's")
	}

	return p, nil
}

// relocate writes prefix into the files that have the directory in which the package was built.
func (p condaPackage) relocate(tree *os.Root, prefix string) error {
	for _, f := range p.Paths {
		if f.Placeholder == "" {
			continue
		}

		content, err := tree.ReadFile(f.Path)
		switch {
		case err != nil:
			return err
		case f.Mode != "binary":
			content = bytes.ReplaceAll(content, []byte(f.Placeholder), []byte(prefix))
		case len(prefix) > len(f.Placeholder):
			return fmt.Errorf("%s has room for a directory of %d characters; install it in a shorter one", f.Path, len(f.Placeholder))
		default:
			replaceInStrings(content, []byte(f.Placeholder), []byte(prefix))
		}

		if err := tree.WriteFile(f.Path, content, 0); err != nil { // it keeps its mode
			return err
		}
	}

	return nil
}

// replaceInStrings changes the C strings of a program in place. It pads each with zeros, so that no offset moves.
func replaceInStrings(program, old, shorter []byte) {
	for {
		start := bytes.Index(program, old)
		if start < 0 {
			return
		}

		text, rest, _ := bytes.Cut(program[start:], []byte{0})
		length := copy(text, bytes.ReplaceAll(text, old, shorter))
		clear(text[length:])
		program = rest
	}
}
