// Package local reads a set of files on the user's machine, with the secrets and the images that they name.
package local

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// Stdin is the path that stands for standard input.
const Stdin = "-"

// Loader reads files.
type Loader struct {
	Stdin  io.Reader
	Getenv func(string) string
}

// Set is what a Loader has read.
type Set struct {
	Name string
	// Unnamed is set if Name comes from the place of the files.
	Unnamed bool
	Objects []Object
	// Problems start with a file and a line. The objects are incomplete if there are any.
	Problems []string

	coverage
}

// Object is a document, with the directory that its paths start in.
type Object struct {
	manifest.Source
	Dir string

	path string
}

// file is a parsed file.
type file struct {
	path    string
	sources []manifest.Source
	err     error
	// isBlank is set if it has nothing but white space.
	isBlank bool
}

// Load reads files, and the YAML and JSON files in directories and below them.
func (l Loader) Load(ctx context.Context, paths []string) (*Set, error) {
	files, links, err := l.readAll(paths)
	if err != nil {
		return nil, err
	}
	s := &Set{coverage: coverageOf(paths, files, links)}
	for _, f := range withoutSecrets(files) {
		s.note(f.err)
		for _, source := range f.sources {
			if source.Key().Kind == manifest.KindSet {
				s.note(s.name(source))
				s.root = filepath.Dir(absolute(f.path))
				continue
			}
			o := Object{Source: source, Dir: filepath.Dir(f.path), path: f.path}
			s.note(l.complete(ctx, o))
			s.Objects = append(s.Objects, o)
		}
	}
	if s.Name == "" {
		s.Name, s.Unnamed = nameAfter(paths), true
	}
	return s, ctx.Err()
}

func (s *Set) note(err error) {
	if err != nil {
		s.Problems = append(s.Problems, strings.Split(err.Error(), "\n")...)
	}
}

func (s *Set) name(source manifest.Source) error {
	name := strings.ToLower(source.Key().Name)
	if err := model.ValidateName("name", name); err != nil {
		return source.File.Errorf("", "%s", model.AsError(err).Message)
	}
	if s.Name != "" && s.Name != name {
		return source.File.Errorf("name", "another document names the set %s; apply each set by itself", s.Name)
	}
	s.Name = name
	return nil
}

var notInName = regexp.MustCompile(`^[^a-z]+|[^a-z0-9-]+`)

// nameAfter returns a name that only the same paths on the same machine get. A folder's name alone would let one
// team's "production" prune that of another.
func nameAfter(paths []string) string {
	machine, _ := os.Hostname() // the paths still tell most sets apart
	var places []string
	for _, path := range paths {
		places = append(places, absolute(path))
	}
	slices.Sort(places)
	sum := sha256.Sum256(fmt.Append(nil, machine, places))
	return fmt.Sprintf("%.40s-%x", cmp.Or(notInName.ReplaceAllString(folderfile.Stem(filepath.Base(places[0])), ""), "files"), sum[:4])
}

func absolute(path string) string {
	full, _ := filepath.Abs(path) // without a working directory, reading the file fails too
	return full
}

// readAll reads each file once, also if several paths lead to it. It also returns the links that it has not followed.
func (l Loader) readAll(paths []string) (files []file, links []string, _ error) {
	seen := map[string]bool{}
	for _, path := range paths {
		names, skipped, err := filesAt(path)
		if err != nil {
			return nil, nil, err
		}

		links = append(links, skipped...)
		for _, name := range names {
			if !seen[absolute(name)] {
				seen[absolute(name)], files = true, append(files, l.read(name))
			}
		}
	}
	return files, links, nil
}

// filesAt does not follow links to folders, which may lead to anything.
func filesAt(path string) (names, links []string, _ error) {
	if path == Stdin {
		return []string{path}, nil, nil
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, nil, err
	}

	skipped := func(name string) bool {
		isHidden := name != "." && strings.HasPrefix(filepath.Base(name), ".")
		return isHidden || folderfile.IsLeftover(name) || strings.HasSuffix(name, "schema.json")
	}
	err := folderfile.Walk(os.DirFS(path), ".", skipped, func(name string, d fs.DirEntry, err error) error {
		switch full := filepath.Join(path, name); {
		case err != nil || d.IsDir():
		case folderfile.IsYAML(name):
			names = append(names, full)
		case !d.Type().IsRegular() && mayHideDocuments(full):
			links = append(links, full)
		}
		return err
	})
	return names, links, err
}

func (l Loader) read(path string) file {
	f := file{path: path}
	var data []byte
	if path == Stdin {
		path = "standard input"
		data, f.err = userfile.ReadFrom(l.Stdin, path, userfile.Medium)
	} else {
		data, f.err = userfile.Read(path, userfile.Medium)
	}
	if f.err == nil {
		f.sources, f.err = manifest.Read(path, data)
		text, _ := input.Text(data) // Read has reported the error
		f.isBlank = strings.TrimSpace(text) == ""
	}
	return f
}

// withoutSecrets removes the files that documents name, such as a VM's cloud-config.yaml.
func withoutSecrets(files []file) []file {
	named := map[string]bool{}
	for _, f := range files {
		for _, source := range f.sources {
			manifest.EachSecret(source.Document, func(_ string, s *manifest.Secret) {
				path, _ := userfile.Path(filepath.Dir(f.path), s.File) // reading the secret reports the error
				named[absolute(path)] = true
			})
		}
	}
	return slices.DeleteFunc(files, func(f file) bool { return len(f.sources) == 0 && named[absolute(f.path)] })
}

// Request returns the set for the server.
func (s *Set) Request(mode types.FileMode) types.FileSet {
	request := types.FileSet{Name: s.Name, Mode: mode, Documents: make([]string, len(s.Objects))}
	request.Layout = &types.FileLayout{Files: make([]string, len(s.Objects)), Unnamed: s.Unnamed}
	for i, o := range s.Objects {
		request.Documents[i] = manifest.Encode(o.Document)
		request.Layout.Files[i] = s.relative(o.path)
	}
	return request
}
