// Package images stores uploaded images, copies them to hosts, and keeps their files
// on every replica.
package images
