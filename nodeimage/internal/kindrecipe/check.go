package kindrecipe

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/nodeimage/internal/source"
)

// rule is the form of a value. The values end up in file names, apt's sources and command lines.
type rule struct {
	pattern *regexp.Regexp
	want    string
}

func newRule(pattern, want string) rule { return rule{regexp.MustCompile("^(" + pattern + ")$"), want} }

func (r rule) check(at Origin, value string) error {
	if r.pattern.MatchString(value) {
		return nil
	}
	return at.Errorf("got %q, want %s", value, r.want)
}

const account = `[a-z_][a-z0-9_-]{0,31}`

var (
	imageVersion    = newRule(`v[0-9]+\.[0-9]+\.[0-9]+([.-][0-9A-Za-z.-]*[0-9A-Za-z])?`, "a version such as v1.2.3")
	softwareVersion = newRule(`([0-9A-Za-z][0-9A-Za-z.+~:_-]{0,99})?`, "a version such as 1.2.3")
	shortName       = newRule(`[a-z0-9][a-z0-9._-]{0,62}`, "a name of lower-case letters, digits, dots and dashes")
	packageName     = newRule(`[a-z0-9][a-z0-9.+-]*[a-z0-9+]`, "the name of a Debian package")
	aptWord         = newRule(`[A-Za-z0-9./][A-Za-z0-9./_+~-]*`, "one word, such as stable or main")
	checksum        = newRule(`[0-9a-f]{64}`, "the 64 digits that sha256sum prints")
	userName        = newRule(account, "a user's name")
	ownerName       = newRule(account+`(:`+account+`)?`, "USER or USER:GROUP")
	unitName        = newRule(`[A-Za-z0-9][A-Za-z0-9@._-]*\.(service|socket|timer|path|mount|target)`, "a unit such as example.service")
)

func (r *Recipe) check() error {
	var errs []error
	for i, user := range r.Users {
		errs = append(errs, userName.check(r.Origin.item("users", i), user))
	}
	for i, unit := range r.Units {
		errs = append(errs, unitName.check(r.Origin.item("units", i), unit))
	}
	for _, dir := range slices.Sorted(maps.Keys(r.Directories)) {
		at := r.Origin.At("directories").At(dir)
		errs = append(errs, checkTarget(at, dir), ownerName.check(at, r.Directories[dir]))
	}
	return errors.Join(errs...)
}

// checkPackages validates the key "packages" below parent, and notes the origins of its items.
func (r *Recipe) checkPackages(parent Origin, packages []Package) error {
	var errs []error
	if r.VersionFrom != "" && !slices.ContainsFunc(packages, r.GivesVersion) {
		errs = append(errs, r.Origin.At("versionFrom").Errorf("%.60q is not in %s; add it there, or correct the name", r.VersionFrom, parent.At("packages").path))
	}
	for i := range packages {
		packages[i].Origin = parent.item("packages", i)
		errs = append(errs, packages[i].check())
	}
	return errors.Join(errs...)
}

func (p Package) check() error {
	return errors.Join(packageName.check(p.Origin, p.Name), softwareVersion.check(p.Origin, p.Version))
}

// checkTarget validates a path in the image.
func checkTarget(at Origin, name string) error {
	inside, absolute := strings.CutPrefix(strings.TrimSuffix(name, "/"), "/")
	if !absolute || !fs.ValidPath(inside) || inside == "." {
		return at.Errorf("got %q, want an absolute path below /, such as /opt/example", name)
	}
	return nil
}

// checkURL does not repeat the address, which may contain a password.
func checkURL(at Origin, address string) error {
	u, err := url.Parse(address)
	if err != nil || !isURL(address) || u.Host == "" || strings.ContainsAny(address, " \t#") {
		return at.Errorf("want an address that starts with https:// or http://, without spaces or #")
	}
	return nil
}

func isURL(text string) bool {
	return strings.HasPrefix(text, "https://") || strings.HasPrefix(text, "http://")
}

// load validates the repository, and reads its key from folder.
func (r *Repository) load(folder fs.FS) error {
	errs := []error{checkURL(r.Origin.At("url"), r.URL), aptWord.check(r.Origin.At("suite"), r.Suite)}
	if u, err := url.Parse(r.URL); err == nil && u.User != nil {
		errs = append(errs, r.Origin.At("url").Errorf("the address contains credentials; move them to /etc/apt/auth.conf.d"))
	}
	switch flat := strings.HasSuffix(r.Suite, "/"); {
	case flat && len(r.Components) > 0:
		errs = append(errs, r.Origin.At("components").Errorf("a suite that ends in a slash has no components; remove them"))
	case !flat && len(r.Components) == 0:
		r.Components = []string{"main"}
	}
	for i, component := range r.Components {
		errs = append(errs, aptWord.check(r.Origin.item("components", i), component))
	}
	return errors.Join(append(errs, r.loadKey(folder))...)
}

func (r *Repository) loadKey(folder fs.FS) (err error) {
	at := r.Origin.At("key")
	if r.Key == "" {
		return at.Errorf("a repository must be signed; name the file with its public key")
	}
	if r.Keyring, err = readFile(at, folder, r.Key); err != nil {
		return err
	}
	if text := unixText(string(r.Keyring)); strings.Contains(text, armorStart) {
		r.Keyring = []byte(text)
		return nil
	}
	// These bytes start a public key packet in OpenPGP's old and new formats (RFC 9580, 4.2).
	if len(r.Keyring) == 0 || !slices.Contains([]byte{0x98, 0x99, 0x9a, 0xc6}, r.Keyring[0]) {
		return at.Errorf("%s is not a public OpenPGP key; write it with \"gpg --armor --export\"", r.Key)
	}
	return nil
}

const armorStart = "-----BEGIN PGP PUBLIC KEY BLOCK-----"

// Armored reports whether the key is text.
func (r *Repository) Armored() bool {
	return bytes.Contains(r.Keyring, []byte(armorStart))
}

// load validates a source of the recipe, and the checksum of its file.
func (s *Source) load(earlier []Source) error {
	s.SHA256 = strings.ToLower(s.SHA256)
	errs := []error{shortName.check(s.Origin.At("name"), s.Name), softwareVersion.check(s.Origin.At("version"), s.Version)}
	if slices.ContainsFunc(earlier, func(other Source) bool { return other.Name == s.Name }) {
		errs = append(errs, s.Origin.At("name").Errorf("another source is named %s; rename one", s.Name))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Install)) {
		at := s.Origin.At("install")
		if name != "" {
			at = at.At(name)
		}
		if _, err := path.Match(name, ""); err != nil || !fs.ValidPath(path.Clean(name)) {
			errs = append(errs, at.Errorf("want a relative path in the archive, such as bin/example"))
		}
		errs = append(errs, checkTarget(at, s.Install[name]))
	}
	switch {
	case s.IsLock():
		errs = append(errs, s.loadLock())
	case s.File != "" && s.URL != "":
		errs = append(errs, s.Origin.At("url").Errorf("a source has either a file or a url; remove one"))
	case s.Supplied():
		errs = append(errs, s.checkContent())
	case s.Hint == "" && !s.Optional:
		errs = append(errs, s.Origin.Errorf("the source has no file and no url; add one, or a hint that tells the operator where to get it"))
	}
	return errors.Join(errs...)
}

func (s *Source) checkContent() error {
	if err := checksum.check(s.Origin.At("sha256"), s.SHA256); err != nil {
		return err
	}
	if s.URL != "" {
		return checkURL(s.Origin.At("url"), s.URL)
	}
	sum, err := s.sum()
	if err == nil && sum != s.SHA256 {
		return s.Origin.At("sha256").Errorf("%w", &source.ChecksumError{Name: s.File, Got: sum, Want: s.SHA256})
	}
	return err
}

func (s *Source) sum() (string, error) {
	s.File = path.Clean(s.File)
	if err := checkFile(s.Origin.At("file"), s.Folder, s.File); err != nil {
		return "", err
	}
	return source.Sum(s.Folder, s.File)
}
