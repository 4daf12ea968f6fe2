// Package page serves the files of the web page.
//
// Files below assets have a hash in their name and never change. A file can have compressed
// copies named FILE.br and FILE.gz. The page does its own routing, so a browser that navigates
// to any other path gets index.html.
package page

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; font-src 'self'; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// reserved are the first segments of paths that are never deep links.
var reserved = []string{"v1", "node", "replica", "healthz", "metrics", "assets"}

// File returns the name of the file that answers a request, or "" if the request is for the API.
// Deep links such as /clusters/ID are also paths of Photon's API, whose clients never navigate.
func File(files fs.FS, r *http.Request) string {
	if files == nil || r.Method != http.MethodGet && r.Method != http.MethodHead {
		return ""
	}
	name := strings.TrimPrefix(r.URL.Path, "/")
	if info, err := fs.Stat(files, name); err == nil && !info.IsDir() {
		return name
	}
	first, _, _ := strings.Cut(name, "/")
	if name == "" || r.Header.Get("Sec-Fetch-Mode") == "navigate" && !slices.Contains(reserved, first) {
		return "index.html"
	}
	return ""
}

// Serve sends a file. It has sent nothing if it returns an error.
func Serve(w http.ResponseWriter, r *http.Request, files fs.FS, name string) error {
	content, encoding, err := smallest(files, name, r)
	if err != nil {
		return err
	}
	h := w.Header()
	Protect(h)
	if encoding != "" {
		h.Set("Content-Encoding", encoding)
	}
	if strings.HasPrefix(name, "assets/") {
		h.Set("Cache-Control", "public, max-age=31536000, immutable")
		h.Set("Vary", "Accept-Encoding")
	} else {
		h.Set("Cache-Control", "no-cache")
		h.Set("Vary", "Accept-Encoding, Sec-Fetch-Mode")
		h.Set("ETag", fmt.Sprintf(`"%.16x"`, sha256.Sum256(content)))
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	return nil
}

// Protect sets the headers that forbid other sites' scripts, styles and frames.
func Protect(h http.Header) {
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Referrer-Policy", "same-origin")
}

// smallest reads the smallest copy of a file that the client accepts.
func smallest(files fs.FS, name string, r *http.Request) (content []byte, encoding string, err error) {
	for _, c := range []struct{ encoding, suffix string }{{"br", ".br"}, {"gzip", ".gz"}} {
		if !Accepts(r, c.encoding) {
			continue
		}
		if content, err := fs.ReadFile(files, name+c.suffix); err == nil {
			return content, c.encoding, nil
		}
	}
	content, err = fs.ReadFile(files, name)
	return content, "", err
}

// Accepts reports whether the client accepts a content encoding.
func Accepts(r *http.Request, encoding string) bool {
	for offer := range strings.SplitSeq(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",") {
		if name, weight, weighted := strings.Cut(offer, ";q="); name == encoding {
			q, _ := strconv.ParseFloat(weight, 64)
			return !weighted || q > 0
		}
	}
	return false
}
