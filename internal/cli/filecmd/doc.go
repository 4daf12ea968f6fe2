// Package filecmd has the commands apply, diff and export.
package filecmd
