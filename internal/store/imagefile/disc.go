package imagefile

import (
	"context"
	"encoding/binary"
	"errors"
	"io"

	"golang.org/x/sync/semaphore"
)

const (
	// discDescriptors is where the volume descriptors of a disc start, each in a block.
	discDescriptors = 0x8000
	discBlock       = 2048
	iso9660         = "CD001"
	udf             = "BEA01"
	// maxUnpackedDisc keeps a small upload from filling a datastore.
	maxUnpackedDisc = 16 << 30
)

// discDecoders bounds the memory that tenants, who may upload discs, can make a server use.
var discDecoders = semaphore.NewWeighted(2)

// Disc streams an ISO image. Instead of ending, it fails if the image is incomplete.
type Disc struct {
	content countingReader
	// declared is the size according to the disc itself, or 0.
	declared int64
	release  func()
}

// OpenDisc refuses a file that is not an ISO image, which may be compressed. The caller must
// close the Disc.
func OpenDisc(ctx context.Context, file io.Reader) (*Disc, error) {
	packed, err := peek(file)
	if err != nil {
		return nil, uploadError(err)
	}
	d := &Disc{release: func() {}}
	if compressionOf(packed.head) != nil {
		if err := discDecoders.Acquire(ctx, 1); err != nil {
			return nil, uploadError(err)
		}
		d.release = func() { discDecoders.Release(1) }
	}
	content, err := decompress(ctx, packed, maxUnpackedDisc)
	if err == nil && !hasAt(content.head, discDescriptors+1, iso9660) && !hasAt(content.head, discDescriptors+1, udf) {
		err = unsupported("the file is not an ISO image").WithAction("upload a disc in the format ISO 9660 or UDF; for a disk, use 'pleiad image create FILE'")
	}
	if err != nil {
		d.Close()
		return nil, err
	}
	d.content.r, d.declared = content, volumeSize(content.head)
	return d, nil
}

// volumeSize returns the size in the primary volume descriptor, or 0 if there is none.
func volumeSize(head []byte) int64 {
	const primary, fields = "\x01" + iso9660, 130
	for at := discDescriptors; at+fields <= len(head); at += discBlock {
		if hasAt(head, at, primary) {
			return int64(binary.LittleEndian.Uint32(head[at+80:])) * int64(binary.LittleEndian.Uint16(head[at+128:]))
		}
	}
	return 0
}

func (d *Disc) Read(p []byte) (int, error) {
	n, err := d.content.Read(p)
	if errors.Is(err, io.EOF) && d.Size() < d.declared {
		d.content.err = incomplete("the ISO image is incomplete: it has %d of %d bytes", d.Size(), d.declared)
		return n, d.Err()
	}
	return n, err
}

// Size returns the number of bytes that were read.
func (d *Disc) Size() int64 { return d.content.n }

// Err returns the error that made reading fail. It is the cause of any error of the host.
func (d *Disc) Err() error { return d.content.err }

// Close lets the next compressed disc start. Call it only once.
func (d *Disc) Close() { d.release() }
