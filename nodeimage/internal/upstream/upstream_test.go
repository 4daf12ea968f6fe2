package upstream

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

const (
	address   = "files.example/v1/tool"
	checksums = "files.example/v1/SUMS"
	reference = "images.example/team/tool:v1"
)

var hosts = []string{"files.example", "images.example"}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, want := range parts {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q in it", err, want)
		}
	}
}

func sumOf(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

// loopbackOnly keeps a mistake in the choice of mirrors from leaving the machine.
type loopbackOnly struct{ next http.RoundTripper }

func (l loopbackOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Hostname() != "127.0.0.1" {
		return nil, fmt.Errorf("no route to %s", r.URL)
	}
	return l.next.RoundTrip(r)
}

func newStore(t *testing.T, mirrors ...string) Store {
	t.Helper()
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	return Store{Dir: t.TempDir(), Mirrors: must(ParseMirrors(mirrors, hosts)), Transport: loopbackOnly{http.DefaultTransport}}
}

func writeFiles(t *testing.T, dir string, files map[string]string) string {
	t.Helper()
	for name, content := range files {
		check(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}
	return dir
}

func serve(t *testing.T, h http.Handler) *httptest.Server {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server
}

func wantNoFiles(t *testing.T, s Store) {
	t.Helper()
	check(t, filepath.WalkDir(s.Dir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			t.Errorf("got the file %s, want nothing stored", name)
		}
		return err
	}))
}

func TestFindChecksum(t *testing.T) {
	sum, other := sumOf("a"), sumOf("b")
	for list, want := range map[string]string{
		sum:                    sum,
		sum + "  tool\r\n":     sum,
		sum + " *./tool\n":     sum,
		other + "  tool.asc\n": "",
		"<html>tool</html>":    "",
		"-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n" + other + "  mytool\n" + sum + "  tool\n-----BEGIN PGP SIGNATURE-----\n": sum,
	} {
		if got := findChecksum([]byte(list), "tool"); got != want {
			t.Errorf("%q: got %q, want %q", list, got, want)
		}
	}
}

func TestLocate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a=b")
	check(t, os.Mkdir(dir, 0o755))
	for mirrors, want := range map[string]string{
		"":                                  "https://files.example/v1/tool",
		"images.example=https://other":      "https://files.example/v1/tool",
		"FILES.example=http://mirror:81/f/": "http://mirror:81/f/v1/tool",
		"https://all":                       "https://all/files.example/v1/tool",
		dir:                                 dir + "/files.example/v1/tool",
		"https://all files.example=" + dir:  dir + "/v1/tool",
	} {
		if got := must(ParseMirrors(strings.Fields(mirrors), hosts)).locate(address).String(); got != want {
			t.Errorf("%q: got %s, want %s", mirrors, got, want)
		}
	}
}

func TestBadMirrors(t *testing.T) {
	for mirrors, want := range map[string]string{
		"file.example=https://mirror": "is not one of files.example, ",
		"mirror.example.com":          "start an address with https://",
		"files.example=":              "is not a folder",
		"ftp://mirror":                "starts with https:// or http://",
		"https://ada:secret@mirror":   "docker login",
		"https://mirror?token=secret": "credentials or a query",
		"https://a https://b":         "two mirrors for all hosts",
	} {
		_, err := ParseMirrors(strings.Fields(mirrors), hosts)
		if wantError(t, err, want); strings.Contains(fmt.Sprint(err), "secret") {
			t.Errorf("got the secret in %v", err)
		}
	}
}

func TestFileIsKeptAndServesAsAMirror(t *testing.T) {
	dir := writeFiles(t, t.TempDir(), map[string]string{address: "one", checksums: sumOf("one") + "  tool"})
	server := serve(t, http.FileServer(http.Dir(dir)))
	s := newStore(t, server.URL)
	wantContent := func(s Store, want string) {
		t.Helper()
		f, err := s.File(t.Context(), address, checksums, nil)
		check(t, err)
		if got := string(must(os.ReadFile(f.Path))); got != want || f.SHA256 != sumOf(want) {
			t.Errorf("got %q with the checksum %s, want %q", got, f.SHA256, want)
		}
	}
	wantContent(s, "one")
	writeFiles(t, s.Dir, map[string]string{address: "damaged"})
	wantContent(s, "one")

	writeFiles(t, dir, map[string]string{address: "two", checksums: sumOf("two")})
	wantContent(s, "one")
	refreshing := s
	refreshing.Refresh = true
	wantContent(refreshing, "two")

	server.Close()
	wantContent(s, "two")
	wantContent(newStore(t, s.Dir), "two")
}

// The components etcd and etcdutl come from one download.
func TestFileIsFetchedSideBySide(t *testing.T) {
	s := newStore(t, writeFiles(t, t.TempDir(), map[string]string{address: "one", checksums: sumOf("one")}))
	s.Refresh = true
	var fetchers sync.WaitGroup
	for range 8 {
		fetchers.Go(func() {
			for range 20 {
				if _, err := s.File(t.Context(), address, checksums, nil); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	fetchers.Wait()
}

func TestFileErrorsNameTheNextAction(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"SUMS does not exist; check that the project has released this version": {},
		"tool does not exist":                   {checksums: sumOf("one")},
		"has no checksum for tool":              {checksums: "<html>Sign in</html>", address: "one"},
		sumOf("one") + "; replace the mirror's": {checksums: sumOf("one"), address: "changed"},
	} {
		dir := writeFiles(t, t.TempDir(), files)
		for _, mirror := range []string{dir, serve(t, http.FileServer(http.Dir(dir))).URL} {
			s := newStore(t, mirror)
			_, err := s.File(t.Context(), address, checksums, nil)
			wantError(t, err, mirror, want)
			wantNoFiles(t, s)
		}
	}
	_, err := newStore(t).File(t.Context(), address, checksums, nil)
	wantError(t, err, "https://"+checksums, "--upstream-mirror files.example=URL")

	hangsUp := serve(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	_, err = newStore(t, hangsUp.URL).File(t.Context(), address, checksums, nil)
	wantError(t, err, hangsUp.URL, "check that the mirror for files.example is running")
}

func TestNoFallbackToPlainHTTP(t *testing.T) {
	plain := serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("got a request for %s without TLS", r.URL)
	}))
	redirects := httptest.NewTLSServer(http.RedirectHandler(plain.URL, http.StatusFound))
	defer redirects.Close()
	s := newStore(t, "files.example="+redirects.URL, "images.example="+strings.Replace(plain.URL, "http:", "https:", 1))
	s.Transport = loopbackOnly{redirects.Client().Transport}
	_, err := s.File(t.Context(), address, checksums, nil)
	wantError(t, err, "plain HTTP")
	_, err = s.Image(t.Context(), reference, "amd64")
	wantError(t, err, "plain HTTP")
}

func imageOf(arch string) v1.Image {
	image := must(random.Image(100, 2))
	config := must(image.ConfigFile()).DeepCopy()
	config.OS, config.Architecture = "linux", arch
	return must(mutate.ConfigFile(image, config))
}

// serveImages starts a registry that has reference for amd64 and arm64, and returns the first. Once
// corrupt is called, the registry changes that image's last layer.
func serveImages(t *testing.T) (server *httptest.Server, amd64 v1.Image, corrupt func()) {
	t.Helper()
	amd64 = imageOf("amd64")
	layer := must(amd64.Manifest()).Layers[1]
	var corrupted sync.Map
	images := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server = serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, ok := corrupted.Load(filepath.Base(r.URL.Path)); ok {
			_, _ = w.Write(make([]byte, layer.Size))
			return
		}
		images.ServeHTTP(w, r)
	}))
	entry := func(image v1.Image, arch string) mutate.IndexAddendum {
		return mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}}}
	}
	index := mutate.AppendManifests(empty.Index, entry(imageOf("arm64"), "arm64"), entry(amd64, "amd64"))
	check(t, remote.WriteIndex(must(name.NewTag(server.Listener.Addr().String()+"/"+reference)), index))
	return server, amd64, func() { corrupted.Store(layer.Digest.String(), true) }
}

func TestImageIsKeptAndServesAsAMirror(t *testing.T) {
	server, want, _ := serveImages(t)
	s := newStore(t, "images.example="+server.URL+"/images.example")
	wantImage := func(s Store) {
		t.Helper()
		image, err := s.Image(t.Context(), reference, "amd64")
		check(t, err)
		if got, want := must(image.Digest()), must(want.Digest()); got != want {
			t.Errorf("got the image %s, want %s", got, want)
		}
		must(io.Copy(io.Discard, mutate.Extract(image)))
	}
	wantImage(s)
	layer := asDirectory(reference) + "/blobs/sha256/" + must(want.Manifest()).Layers[0].Digest.Hex
	writeFiles(t, s.Dir, map[string]string{layer: "damaged"})

	fromCopy := newStore(t, s.Dir)
	_, err := fromCopy.Image(t.Context(), reference, "amd64")
	wantError(t, err, sumOf("damaged"), "replace the mirror's copy")
	wantNoFiles(t, fromCopy)

	wantImage(s)
	server.Close()
	wantImage(s)
	wantImage(fromCopy)
	_, err = newStore(t, s.Dir).Image(t.Context(), reference, "arm64")
	wantError(t, err, "got 0 images for linux/arm64")
}

func TestImageErrorsNameTheNextAction(t *testing.T) {
	server, _, corrupt := serveImages(t)
	for _, mirror := range []string{server.URL, t.TempDir()} {
		_, err := newStore(t, mirror).Image(t.Context(), reference+"0", "amd64")
		wantError(t, err, mirror, "v10 does not exist; check that the project has released this version")
	}
	corrupt()
	s := newStore(t, server.URL)
	_, err := s.Image(t.Context(), reference, "amd64")
	wantError(t, err, "checksum", "replace the mirror's copy")
	wantNoFiles(t, s)

	private := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("WWW-Authenticate", `Basic realm="mirror"`)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	_, err = newStore(t, private.URL).Image(t.Context(), reference, "amd64")
	wantError(t, err, "docker login")
}
