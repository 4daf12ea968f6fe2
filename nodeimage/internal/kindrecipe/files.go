package kindrecipe

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

const byteOrderMark = "\ufeff"

// checkFile returns an error unless the folder has a regular file of this name.
func checkFile(at Origin, folder fs.FS, name string) error {
	if !fs.ValidPath(name) {
		return at.Errorf("%s is outside the folder; copy it there", name)
	}
	switch info, err := fs.Stat(folder, name); {
	case errors.Is(err, fs.ErrNotExist):
		return at.Errorf("the file %s does not exist", name)
	case err != nil:
		return at.Errorf("%w", err)
	case !info.Mode().IsRegular():
		return at.Errorf("%s is not a regular file", name)
	}
	return nil
}

func readFile(at Origin, folder fs.FS, name string) ([]byte, error) {
	name = path.Clean(name)
	if err := checkFile(at, folder, name); err != nil {
		return nil, err
	}
	return fs.ReadFile(folder, name)
}

func (r *Recipe) loadScript(folder fs.FS) error {
	if r.Customize == "" {
		return nil
	}
	data, err := readFile(r.Origin.At("customize"), folder, r.Customize)
	if r.Script = unixText(string(data)); !strings.HasPrefix(r.Script, "#!") {
		r.Script = "#!/bin/sh -e\n" + r.Script
	}
	return err
}

func (r *Recipe) loadFiles(folder fs.FS) error {
	const root = "files"
	r.Files = map[string]string{}
	return fs.WalkDir(folder, root, func(name string, d fs.DirEntry, err error) error {
		switch {
		case name == root && errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || d.IsDir():
			return err
		case name == root:
			return fmt.Errorf("%s:1: want a directory, whose content is copied into the image", name)
		case !d.Type().IsRegular():
			return fmt.Errorf("%s:1: only regular files can be copied into the image; create links in the customize script", name)
		}
		data, err := fs.ReadFile(folder, name)
		content := string(data)
		if needsUnixText(name, content) {
			content = unixText(content)
		}
		r.Files[strings.TrimPrefix(name, root+"/")] = content
		return err
	})
}

// needsUnixText reports whether a file is a script or belongs to systemd. A script with a binary
// payload, such as an executable jar, must stay as it is.
func needsUnixText(name, content string) bool {
	script := strings.HasPrefix(strings.TrimPrefix(content, byteOrderMark), "#!") || path.Ext(name) == ".sh"
	systemd := slices.Contains(strings.Split(path.Dir(name), "/"), "systemd")
	return (script || systemd) && !strings.ContainsRune(content, 0)
}

// unixText undoes what editors on Windows add.
func unixText(text string) string {
	return strings.ReplaceAll(strings.TrimPrefix(text, byteOrderMark), "\r\n", "\n")
}
