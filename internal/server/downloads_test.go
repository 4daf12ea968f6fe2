package server

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

// release returns a directory whose index lists one good file and some bad ones.
func release(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "downloads")
	check(t, os.MkdirAll(filepath.Join(dir, "directory"), 0o700))
	for name, content := range map[string]string{
		"cli.zip": "the program", "unlisted": "secret", "../outside": "secret",
		"index.json": `{"version":"v1","files":[{"os":"windows","arch":"amd64","name":"cli.zip","size":11,"sha256":"ab"},
			{"name":"deleted"},{"name":"../outside"},{"name":"link"},{"name":"directory"},{"name":""}]}`,
	} {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	check(t, os.Symlink("../outside", filepath.Join(dir, "link")))
	return dir
}

func TestDownloads(t *testing.T) {
	t.Parallel()
	b := start(t, Options{Downloads: release(t), Version: "v1"}).browser(t)
	b.gets("GET /downloads/index.json",
		`^200 {"version":"v1","files":\[{"os":"windows","arch":"amd64","name":"cli.zip","url":"/downloads/cli.zip","size":11,"sha256":"ab"}\]}`)
	b.gets("GET /downloads/cli.zip", "^200 the program$", "Sec-Fetch-Mode", "navigate")
	b.gets("GET /downloads/cli.zip", "^206 program$", "Range", "bytes=4-")
	for _, name := range []string{"", "unlisted", "deleted", "link", "directory", "../outside", "..%2foutside", "%2e%2e/outside", "/cli.zip", "cli.zip%00"} {
		b.gets("GET /downloads/"+name, "^404")
	}
	for _, method := range []string{"PUT", "POST", "DELETE"} {
		b.gets(method+" /downloads/cli.zip", "^404")
	}
}

func TestOnlyTheMatchingReleaseIsOffered(t *testing.T) {
	if d, err := openDownloads(release(t), "v2"); err == nil || len(d.Files) != 0 {
		t.Errorf("another release: got %v, %v; want no files and an error", d.Files, err)
	}
	if d, err := openDownloads(t.TempDir(), "v1"); err != nil || d.Files == nil {
		t.Errorf("no index: got %v, %v; want an empty list", d.Files, err)
	}
}

func TestDownloadsAreLimited(t *testing.T) {
	d, err := openDownloads(release(t), "v1")
	check(t, err)
	expect := func(address string, want int) {
		t.Helper()
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/downloads/cli.zip", nil)
		r.RemoteAddr = address + ":1"
		if d.before(nil).ServeHTTP(w, r); w.Code != want {
			t.Errorf("%s: got %d, want %d", address, w.Code, want)
		}
	}
	for range downloadsPerAddress {
		d.perAddress.Acquire("greedy")
	}
	for range downloadsInTotal + 1 {
		expect("greedy", http.StatusTooManyRequests)
		expect("other", http.StatusOK)
	}
	for range downloadsInTotal {
		d.total.Acquire("all")
	}
	expect("other", http.StatusTooManyRequests)
}
