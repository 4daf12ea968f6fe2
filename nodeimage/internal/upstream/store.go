// Package upstream fetches what other projects release: files with a published checksum, and
// container images. An address is a host and a path, such as "dl.k8s.io/release/stable.txt".
//
// A Store keeps what it has verified under those addresses. Its directory therefore has the layout
// of a mirror, and a copy of it serves a machine without internet access.
package upstream

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/nodeimage/internal/source"
)

// Store is a directory of verified downloads. It is safe for concurrent use.
type Store struct {
	Dir     string
	Mirrors Mirrors
	// Refresh asks again for the checksums and tags that the store already knows.
	Refresh bool
	// Transport is nil for the default, which uses the proxy in the environment.
	Transport http.RoundTripper
}

// File is a verified file in a Store.
type File struct{ Path, SHA256 string }

func (s Store) path(address string) string { return filepath.Join(s.Dir, filepath.FromSlash(address)) }

// File returns the file at an address. checksums is the address of the project's list that has
// its SHA-256. progress receives the number of bytes that have arrived.
func (s Store) File(ctx context.Context, address, checksums string, progress func(int64)) (File, error) {
	f := File{Path: s.path(address)}
	if list, err := os.ReadFile(s.path(checksums)); err == nil && !s.Refresh {
		if f.SHA256 = findChecksum(list, path.Base(address)); f.isIntact() {
			return f, nil
		}
	}
	var list []byte
	err := s.read(ctx, checksums, nil, func(r io.Reader, name string) (err error) {
		if list, err = userfile.ReadFrom(r, name, userfile.Small); err != nil {
			return err
		}
		if f.SHA256 = findChecksum(list, path.Base(address)); f.SHA256 == "" {
			return &wrongContent{fmt.Sprintf("%s has no checksum for %s", name, path.Base(address))}
		}
		return nil
	})
	if err == nil && !f.isIntact() {
		err = s.read(ctx, address, progress, func(r io.Reader, name string) error { return save(f.Path, r, name, f.SHA256) })
	}
	if err != nil {
		return File{}, err
	}
	return f, save(s.path(checksums), bytes.NewReader(list), checksums, fmt.Sprintf("%x", sha256.Sum256(list)))
}

func (f File) isIntact() bool {
	sum, err := source.Sum(os.DirFS(filepath.Dir(f.Path)), filepath.Base(f.Path))
	return err == nil && sum == f.SHA256
}

// save stores a file if it has the wanted checksum. Everyone can read it, so that a web server can be a mirror.
func save(file string, r io.Reader, name, sum string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := source.Save(file, r, name, sum); err != nil {
		return err
	}
	return os.Chmod(file, 0o644)
}

var hexSHA256 = regexp.MustCompile(`^[0-9a-f]{64}$`)

// findChecksum returns the SHA-256 of a file in the output of sha256sum, or "". The list may be
// signed, or consist of one checksum without a name.
func findChecksum(list []byte, name string) string {
	if alone := strings.TrimSpace(string(list)); hexSHA256.MatchString(alone) {
		return alone
	}
	for line := range strings.Lines(string(list)) {
		words := strings.Fields(line)
		if len(words) == 2 && hexSHA256.MatchString(words[0]) && path.Base(strings.TrimPrefix(words[1], "*")) == name {
			return words[0]
		}
	}
	return ""
}

// read passes the content of an address to use, with the name of the place that it comes from.
func (s Store) read(ctx context.Context, address string, progress func(int64), use func(r io.Reader, name string) error) error {
	at := s.Mirrors.locate(address)
	if at.url != nil {
		name := at.url.String()
		client := &http.Client{Transport: s.transportFor(at)}
		return at.explain(ctx, source.Download(ctx, client, name, progress, func(r io.Reader) error { return use(r, name) }))
	}
	f, err := os.Open(at.file)
	if err != nil {
		return at.explainOpen(err)
	}
	defer f.Close()
	return at.explain(ctx, use(f, at.file))
}

func (s Store) transportFor(at place) http.RoundTripper {
	next := s.Transport
	if next == nil {
		next = http.DefaultTransport
	}
	if at.url.Scheme == "http" {
		return next
	}
	return onlyTLS{next}
}

// onlyTLS refuses to fall back to plain HTTP, over which a checksum proves nothing. A redirect
// could ask for that, and the client for registries tries it with private addresses.
type onlyTLS struct{ next http.RoundTripper }

func (t onlyTLS) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, errors.New("plain HTTP is allowed only for a mirror that starts with http://")
	}
	return t.next.RoundTrip(r)
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return !errors.Is(err, fs.ErrNotExist)
}
