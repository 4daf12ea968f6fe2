package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/control/infra/machines"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	downloadsPath  = "/downloads/"
	downloadsIndex = "index.json"
	// downloadTimeout is enough for 25 MB at 0.25 Mbit/s.
	downloadTimeout = 15 * time.Minute
	// Downloads need no sign-in, so their number is limited.
	downloadsPerAddress, downloadsInTotal = 4, 32
)

// download is an archive with the command line, or a package for machines, for one platform.
type download struct {
	OS     string `json:"os"`
	Arch   string `json:"arch"`
	Name   string `json:"name"`
	URL    string `json:"url"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// downloads offers the command line of the server's release. Anyone can fetch it: users need it
// before they can log in, and it contains nothing about the installation. Only files that the
// release's index lists are served.
type downloads struct {
	Version string     `json:"version"`
	Files   []download `json:"files"`
	// Machines are the packages for operators' own machines.
	Machines []download `json:"machines,omitempty"`

	dir               string
	perAddress, total throttle.Slots
}

// openDownloads reads the index in a directory. Without a usable index, it offers no files.
func openDownloads(dir, version string) (*downloads, error) {
	d := &downloads{Version: version, Files: []download{}, dir: dir}
	d.perAddress.Max, d.total.Max = downloadsPerAddress, downloadsInTotal
	if dir == "" {
		return d, nil
	}
	content, err := os.ReadFile(filepath.Join(dir, downloadsIndex))
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	}
	var index downloads
	if err == nil {
		err = json.Unmarshal(content, &index)
	}
	if err != nil {
		return d, err
	}
	if index.Version != version {
		return d, fmt.Errorf("the files are of release %s, and this server is %s", index.Version, version)
	}
	d.Files, d.Machines = append(d.Files, d.present(index.Files)...), d.present(index.Machines)
	return d, nil
}

// present returns the files that exist, with their URLs. Operators can delete the platforms that they do not need.
func (d *downloads) present(listed []download) (found []download) {
	for _, f := range listed {
		if file, err := d.open(f.Name); err == nil {
			_ = file.Close()
			f.URL = downloadsPath + f.Name
			found = append(found, f)
		}
	}

	return found
}

func (d *downloads) machinePackages() (all []machines.Package) {
	for _, f := range d.Machines {
		all = append(all, machines.Package{Architecture: f.Arch, Path: f.URL, SHA256: f.SHA256})
	}

	return all
}

// open opens a regular file. Neither its name nor a symbolic link can lead out of the directory.
func (d *downloads) open(name string) (*os.File, error) {
	file, err := os.OpenInRoot(d.dir, name)
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		_ = file.Close()
		return nil, fs.ErrNotExist
	}
	return file, nil
}

// before returns a handler that serves the downloads, and passes all other requests on. The API
// thus answers for unknown names and methods.
func (d *downloads) before(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, below := strings.CutPrefix(r.URL.Path, downloadsPath)
		isAsked := func(f download) bool { return f.Name == name }
		known := name == downloadsIndex || slices.ContainsFunc(d.Files, isAsked) || slices.ContainsFunc(d.Machines, isAsked)
		reads := r.Method == http.MethodGet || r.Method == http.MethodHead
		if !below || !known || !reads {
			next.ServeHTTP(w, r)
			return
		}
		deadline, connection := time.Now().Add(downloadTimeout), http.NewResponseController(w)
		_, _ = connection.SetReadDeadline(deadline), connection.SetWriteDeadline(deadline) // both fail only on a closed connection
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-cache")
		if name == downloadsIndex {
			answerJSON(w, http.StatusOK, d)
		} else {
			d.send(w, r, name)
		}
	})
}

func (d *downloads) send(w http.ResponseWriter, r *http.Request, name string) {
	address, _, _ := net.SplitHostPort(r.RemoteAddr)
	for key, slots := range map[string]*throttle.Slots{address: &d.perAddress, "all": &d.total} {
		if !slots.Acquire(key) {
			w.Header().Set("Retry-After", "10")
			answerJSON(w, http.StatusTooManyRequests, throttle.Refusal("downloads at once", 10*time.Second))
			return
		}
		defer slots.Release(key)
	}
	file, err := d.open(name)
	if err != nil {
		answerJSON(w, http.StatusNotFound, model.Errorf(model.CodeNotFound, "the server no longer has %s", name).WithAction("ask an operator to restart it"))
		return
	}
	defer file.Close()
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", "attachment")
	http.ServeContent(w, r, name, time.Time{}, file)
}

func answerJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has gone
}
