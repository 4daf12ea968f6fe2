// Package archive reads and writes node image archives: the single file that
// carries a node image from the builder to a Pleiad server.
//
// An archive is an uncompressed tar. Its first entry is the manifest,
// "pleiad-image.json". The payloads that the manifest lists follow in the same
// order, and nothing else. A payload is an image in the format of one type of
// hypervisor, or a part of it: "lxd-metadata" and "lxd-squashfs" together are an
// LXD image. An archive can have several formats, so that one upload serves
// different hypervisors. The tar is not compressed because the payloads are.
//
// The manifest comes first so that a server can reject an upload after a few
// kilobytes. Payloads are streamed and never held in memory. A reader verifies
// the size and the SHA-256 of each payload and removes the extracted files if
// the upload was truncated or altered.
//
// The functions of this package may be called concurrently, but a Reader must be
// used by one goroutine only.
package archive
