// Package web embeds the web page. Its TypeScript source is in this directory, and `make`
// builds it into dist.
package web

import (
	"embed"
	"io/fs"
)

// The pattern also matches dist-missing, so that the package compiles without dist.
//
//go:embed dist*
var embedded embed.FS

// Files returns the built page, or one that says how to build it.
func Files() fs.FS {
	dir := "dist"
	if _, err := fs.Stat(embedded, "dist/index.html"); err != nil {
		dir = "dist-missing"
	}
	files, _ := fs.Sub(embedded, dir) // fails only for an invalid name
	return files
}
