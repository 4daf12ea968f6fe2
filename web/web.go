// Package web embeds the web page. Its TypeScript source is in this directory, and `make web`
// builds it into dist. That result is committed, because `go install` runs no build step.
package web

import (
	"embed"
	"io/fs"
)

//go:embed dist
var embedded embed.FS

// Files returns the built page.
func Files() fs.FS {
	files, _ := fs.Sub(embedded, "dist") // fails only for an invalid name
	return files
}
