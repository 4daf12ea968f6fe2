package kindrecipe

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/userfile"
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
	return userfile.ReadIn(folder, name, userfile.Medium)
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

const (
	filesDir = "files"
	// maxFiles limits the size of that folder, which a build holds in memory.
	maxFiles = input.GB
)

func (r *Recipe) listFiles(folder fs.FS) error {
	var total int64
	r.Files = map[string]string{}
	return folderfile.Walk(folder, filesDir, folderfile.IsLitter, func(name string, d fs.DirEntry, err error) error {
		switch {
		case name == filesDir && errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || d.IsDir():
			return err
		case name == filesDir:
			return fmt.Errorf("%s:1: want a directory, whose content is copied into the image", name)
		case !d.Type().IsRegular():
			return fmt.Errorf("%s:1: only regular files can be copied into the image; create links in the customize script", name)
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if total += info.Size(); total > maxFiles {
			return fmt.Errorf("%s:1: files/ has more than %d GiB, which is the limit; list large files under sources in %s", name, maxFiles/input.GB, FileName)
		}
		r.Files[strings.TrimPrefix(name, filesDir+"/")] = ""
		return nil
	})
}

func (r *Recipe) readFiles(folder fs.FS) error {
	for target := range r.Files {
		name := path.Join(filesDir, target)
		data, err := userfile.ReadIn(folder, name, maxFiles)
		if err != nil {
			return err
		}
		r.Files[target] = string(data)
		if text := unixText(r.Files[target]); needsUnixText(name, text) {
			r.Files[target] = text
		}
	}
	return nil
}

// needsUnixText reports whether a file is a script, belongs to systemd, or is configuration.
func needsUnixText(name, text string) bool {
	script := strings.HasPrefix(text, "#!") || path.Ext(name) == ".sh"
	systemd := slices.Contains(strings.Split(path.Dir(name), "/"), "systemd")
	return script || systemd || strings.HasPrefix(name, "files/etc/") && utf8.ValidString(text)
}

// unixText undoes what editors on Windows add. A binary file, or a script with a binary payload
// such as an executable jar, stays as it is.
func unixText(content string) string {
	text, err := input.Text([]byte(content))
	if err != nil { // a comment in a code page does no harm
		text = strings.ReplaceAll(strings.TrimPrefix(content, byteOrderMark), "\r\n", "\n")
	}
	// Most binary data is valid UTF-16, but then has no lines.
	accidentalUTF16 := err == nil && !isUTF8Text(content) && !strings.Contains(text, "\n")
	if accidentalUTF16 || strings.ContainsFunc(text, isBinary) {
		return content
	}
	return text
}

func isUTF8Text(s string) bool { return utf8.ValidString(s) && !strings.ContainsRune(s, 0) }

// isBinary is true for the control characters that no text has.
func isBinary(r rune) bool { return r < '\a' }
