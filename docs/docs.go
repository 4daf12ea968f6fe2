// Package docs embeds the manual. It is apart from the root package, so that a changed page does
// not compile the image builder and the command line again.
package docs

import "embed"

// Files has the manual's Markdown pages and their pictures.
//
//go:embed *.md */*.md screenshots/*.png
var Files embed.FS
