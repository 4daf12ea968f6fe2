// Package imagecmd has the commands that build, upload and inspect images.
package imagecmd
