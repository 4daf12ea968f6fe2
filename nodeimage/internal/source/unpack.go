package source

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Info is what a file says about its software. Only conda packages say anything.
type Info struct{ Version, License string }

// IsDeb reports whether a file is a Debian package.
func IsDeb(file string) (bool, error) {
	f, err := os.Open(file)
	if err != nil {
		return false, err
	}
	defer f.Close()
	return startsWith(bufio.NewReader(f), 0, "!<arch>\ndebian-binary"), nil
}

// Unpack writes the parts of a file that install names into the directory to, at their paths in the
// image. The empty name stands for the file as it is. Unpack needs temporary space next to to.
func Unpack(ctx context.Context, file string, install map[string]string, arch, to string) (_ Info, err error) {
	if len(install) == 0 {
		return Info{}, errors.New("the file is not a Debian package, so the source must say what to install where")
	}
	f, err := os.Open(file)
	if err != nil {
		return Info{}, err
	}
	defer f.Close()
	work, err := os.MkdirTemp(filepath.Dir(to), "extracted-")
	if err != nil {
		return Info{}, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	x := new(extractor)
	if x.root, err = os.OpenRoot(work); err != nil {
		return Info{}, err
	}
	defer x.root.Close()
	if _, x.plain = install[""]; x.plain {
		err = x.add(plainName, 0, "", f)
	} else {
		err = x.file(ctx, f)
	}
	if err != nil {
		return Info{}, err
	}
	image, err := os.OpenRoot(to)
	if err != nil {
		return Info{}, err
	}
	defer image.Close()
	if x.plain {
		return Info{}, installPlain(x.root.FS(), install, image)
	}
	return installArchive(x, install, arch, image)
}

func installPlain(tree fs.FS, install map[string]string, image *os.Root) error {
	targets := slices.Collect(maps.Values(install))
	if len(targets) > 1 || strings.HasSuffix(targets[0], "/") {
		return errors.New("the file is not an archive, so it must be installed at one path, which includes its name")
	}
	return copyEntry(tree, plainName, image, strings.TrimPrefix(targets[0], "/"))
}

func installArchive(x *extractor, install map[string]string, arch string, image *os.Root) (Info, error) {
	paths, err := x.paths()
	if err != nil {
		return Info{}, err
	}
	conda, err := readConda(x.root.FS(), arch)
	if err != nil {
		return Info{}, err
	}
	in := installer{from: x.root, to: image, rewritten: conda.rewritten()}
	for _, name := range slices.Sorted(maps.Keys(install)) {
		found := find(paths, path.Clean(name))
		target, into := strings.CutSuffix(strings.TrimPrefix(install[name], "/"), "/")
		switch {
		case len(found) == 0:
			return Info{}, fmt.Errorf("nothing in the archive matches %s; it has %s", name, sample(paths[1:]))
		case len(found) > 1 && !into:
			return Info{}, fmt.Errorf("%s matches %s; name one, or end the target with a slash to install all", name, sample(found))
		}
		for _, match := range found {
			at := target
			if into {
				at = path.Join(target, path.Base(match))
			}
			if err := in.install(match, at); err != nil {
				return Info{}, err
			}
		}
	}
	return Info{conda.Version, conda.License}, nil
}

func depth(name string) int { return strings.Count(name, "/") }

// find returns the paths closest to the top that end in pattern, or else in its last element.
func find(paths []string, pattern string) []string {
	if pattern == "." {
		return []string{"."}
	}
	var found []string
	for _, name := range paths {
		elements := strings.Split(name, "/")
		end := path.Join(elements[max(depth(name)-depth(pattern), 0):]...)
		switch {
		case name == "." || !matches(pattern, end):
		case len(found) == 0 || depth(name) < depth(found[0]):
			found = []string{name}
		case depth(name) == depth(found[0]):
			found = append(found, name)
		}
	}
	if last := path.Base(pattern); len(found) == 0 && last != pattern && last != "*" {
		return find(paths, last)
	}
	return found
}

// sample lists a few paths for a message, those closest to the top first.
func sample(paths []string) string {
	const limit = 12
	paths = slices.SortedStableFunc(slices.Values(paths), func(a, b string) int { return depth(a) - depth(b) })
	if len(paths) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(paths[:limit], ", "), len(paths)-limit)
	}
	return strings.Join(paths, ", ")
}

// installer copies parts of an extracted archive into the image.
type installer struct {
	from, to  *os.Root
	rewritten map[string]bool
}

// install copies a file or directory. A link to something outside it is replaced by a copy.
func (in installer) install(top, target string) error {
	top, err := in.resolve(top)
	if err != nil {
		return err
	}
	return fs.WalkDir(in.from.FS(), top, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		below, err := filepath.Rel(top, name)
		if err != nil {
			return err
		}
		if d.Type() == fs.ModeSymlink {
			if name, err = in.linkOrCopy(top, name); err != nil {
				return err
			}
		}
		if in.rewritten[name] {
			return fmt.Errorf("%s works only after conda has written its prefix into it; leave it out, or use another package", name)
		}
		return copyEntry(in.from.FS(), name, in.to, path.Join(target, below))
	})
}

// linkOrCopy returns what to copy for a link below top: the link itself, or the file that it leads to.
func (in installer) linkOrCopy(top, link string) (string, error) {
	target, err := in.from.Readlink(link)
	if err != nil {
		return "", err
	}
	below, err := filepath.Rel(top, link)
	if err != nil || filepath.IsLocal(path.Join(path.Dir(below), target)) {
		return link, err
	}
	if info, err := in.from.Stat(link); err != nil || info.IsDir() {
		return "", fmt.Errorf("the link %s leads out of %s, and not to a file; install a directory that contains both", link, top)
	}
	return in.resolve(link)
}

// resolve follows the links in a path. The extractor has checked that they stay in the archive.
func (in installer) resolve(name string) (string, error) {
	root, err := filepath.EvalSymlinks(in.from.Name())
	if err != nil {
		return "", err
	}
	full, err := filepath.EvalSymlinks(filepath.Join(root, name))
	if err != nil {
		return "", fmt.Errorf("%s is a link to something that the archive does not have", name)
	}
	return filepath.Rel(root, full)
}
