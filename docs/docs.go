// Package docs embeds the manual. It is separate from the root package, so that Go does not
// recompile the image builder and the command line when a page changes.
package docs

import "embed"

// Files has the manual's Markdown pages and their pictures.
//
//go:embed *.md */*.md screenshots/*.png
var Files embed.FS
