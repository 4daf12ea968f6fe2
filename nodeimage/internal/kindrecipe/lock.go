package kindrecipe

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
)

// mavenCentral has all artifacts, unless the operator names a mirror of it.
const mavenCentral = "repo.maven.apache.org"

// Locked is one file of a lock. Both formats are those of existing tools, so that authors need none of ours.
type Locked struct {
	URL, SHA256 string
	// Address is the host, followed by the path in a mirror of it.
	Address string
	// Package identifies it to scanners, as a package URL does.
	Package struct{ Type, Name, Version string }
}

// FileName returns the last element of the address.
func (l Locked) FileName() string { return path.Base(l.Address) }

var (
	// mavenLine is a line of sha256sum about GROUP/ARTIFACT/VERSION/FILE.
	mavenLine = regexp.MustCompile(`^([0-9a-fA-F]{64})\s+\*?(?:\./)?(((?:[\w-]+/)+)(\w[\w.-]*)/(\w[\w.+-]*)/(\w[\w.+-]*))$`)
	// condaFile is NAME-VERSION-BUILD with an extension.
	condaFile = regexp.MustCompile(`^(\w[\w.+-]*)-([\w.+!]+)-[\w.+]+\.(conda|tar\.bz2)$`)
)

func parseMaven(line string) (l Locked, _ error) {
	found := mavenLine.FindStringSubmatch(strings.ReplaceAll(line, `\`, "/"))
	if found == nil {
		return l, errors.New("want what sha256sum prints in a Maven repository: a checksum and GROUP/ARTIFACT/VERSION/FILE")
	}

	group, artifact, version, file := strings.ReplaceAll(path.Clean(found[3]), "/", "."), found[4], found[5], found[6]
	if !strings.HasPrefix(file, artifact+"-"+version) {
		return l, fmt.Errorf("%s is not a file of %s %s; list only artifacts, with their paths in the repository", file, artifact, version)
	}

	l.URL, l.Address = "https://"+mavenCentral+"/maven2/"+found[2], mavenCentral+"/"+found[2]
	l.SHA256 = strings.ToLower(found[1])
	l.Package.Type, l.Package.Name, l.Package.Version = "maven", group+"/"+artifact, version

	return l, nil
}

// parseConda does not repeat the address, which may contain a password.
func parseConda(line string) (l Locked, _ error) {
	address, sum, _ := strings.Cut(line, "#")
	u, err := url.Parse(address)
	if err != nil || !isURL(address) || u.Host == "" || path.Clean(u.Path) != u.Path || !condaFile.MatchString(path.Base(u.Path)) {
		return l, errors.New(`want the address of a conda package; write the file with "micromamba list --explicit --sha256"`)
	}
	if u.User != nil || u.RawQuery != "" {
		return l, errors.New("the address has credentials or a query; remove them")
	}

	l.URL, l.Address = address, u.Host+u.Path
	l.SHA256 = strings.ToLower(strings.TrimPrefix(sum, "sha256:"))
	if !checksum.pattern.MatchString(l.SHA256) {
		return l, errors.New(`the address does not end in "#" and a SHA-256; write the file with "micromamba list --explicit --sha256"`)
	}

	found := condaFile.FindStringSubmatch(path.Base(u.Path))
	l.Package.Type, l.Package.Name, l.Package.Version = "conda", found[1], found[2]

	return l, nil
}

// parseLock reports the first mistake, because a file of another format has one in each line.
func parseLock(name, text string, parse func(line string) (Locked, error)) (all []Locked, _ error) {
	for i, line := range strings.Split(unixText(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line == "@EXPLICIT" || strings.HasPrefix(line, "List of packages") {
			continue
		}

		l, err := parse(line)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
		if slices.ContainsFunc(all, l.collidesWith) {
			return nil, fmt.Errorf("%s:%d: %s collides with an earlier line; remove one, or move it to another source", name, i+1, l.FileName())
		}
		all = append(all, l)
	}

	if len(all) == 0 {
		return nil, fmt.Errorf("%s:1: the file lists nothing; add a line for each file to install", name)
	}

	return all, nil
}

// collidesWith reports whether both cannot be in one directory. Jars may differ only in their classifier.
func (l Locked) collidesWith(other Locked) bool {
	return l.FileName() == other.FileName() || l.Package.Name == other.Package.Name && l.Package.Version != other.Package.Version
}

// IsLock reports whether the source is a list of files.
func (s Source) IsLock() bool { return s.Maven != "" || s.Conda != "" }

// loadLock reads the list, whose digest becomes the source's checksum.
func (s *Source) loadLock() error {
	key, name, parse := "maven", s.Maven, parseMaven
	if s.Conda != "" {
		key, name, parse = "conda", s.Conda, parseConda
	}

	switch {
	case s.Maven != "" && s.Conda != "", s.File != "", s.URL != "":
		return s.Origin.At(key).Errorf("a source has only one of file, url, maven and conda; make a source of each")
	case s.SHA256 != "":
		return s.Origin.At("sha256").Errorf("the checksums are in %s; remove this one", name)
	case len(s.Install) != 1 || s.Install[""] == "":
		return s.Origin.At("install").Errorf("want the directory that gets all files of %s, such as /opt/%s", name, s.Name)
	}

	text, err := readFile(s.Origin.At(key), s.Folder, name)
	if err != nil {
		return err
	}
	if s.Locked, err = parseLock(name, string(text), parse); err != nil {
		return err
	}
	s.SHA256 = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, s.Locked)))

	return nil
}

// replaceLock gives the source another list of the same format.
func (s *Source) replaceLock(file string, at Origin) error {
	if isURL(file) || strings.Contains(file, "#sha256=") {
		return at.Errorf("the source is a list of files with their checksums; pass a file like the folder's %s", s.Maven+s.Conda)
	}

	other := Source{Name: s.Name, Install: s.Install, Origin: at}
	if s.Maven != "" {
		other.Folder, other.Maven = locate(file)
	} else {
		other.Folder, other.Conda = locate(file)
	}
	*s = other

	return s.loadLock()
}

// Locked returns the files of all locks.
func (r *Recipe) Locked() (all []Locked) {
	for _, s := range r.Sources {
		all = append(all, s.Locked...)
	}

	return all
}
