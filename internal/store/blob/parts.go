package blob

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"

	"github.com/minio/minio-go/v7"
)

// All parts of an upload but the last have the same size, which Cloudflare R2 requires. An upload holds
// one part in memory.
const (
	maxParts = 10_000
	// smallestPart and largestPart are the limits of S3.
	smallestPart = 5 << 20
	largestPart  = 5 << 30
	// defaultPart allows files of 78 GiB.
	defaultPart = 8 << 20
)

// ForFilesOf returns the same bucket, with parts that allow files of up to so many bytes before their encryption.
func (b *Bucket) ForFilesOf(size int64) *Bucket {
	const usable = maxParts - 100 // the rest is for what the encryption adds

	sized := *b
	sized.partSize = min(max(size/usable+1, defaultPart), largestPart)
	return &sized
}

func (b *Bucket) putParts(ctx context.Context, object, upload string, p *part) error {
	var done []minio.CompletePart
	for p.Len() > 0 {
		if p.number > maxParts {
			return fmt.Errorf("the file is larger than the %d bytes that were expected", maxParts*p.size)
		}

		sent, err := b.s3(ctx).PutObjectPart(ctx, b.name, object, upload, p.number, p.reader(), int64(p.Len()),
			minio.PutObjectPartOptions{Md5Base64: p.sum(), DisableContentSha256: true})
		if err != nil {
			return err
		}
		done = append(done, minio.CompletePart{PartNumber: p.number, ETag: sent.ETag})

		if err := p.next(); err != nil {
			return err
		}
	}

	_, err := b.s3(ctx).CompleteMultipartUpload(ctx, b.name, object, upload, done, minio.PutObjectOptions{})
	return err
}

// part holds one piece of a stream, so that a failed request can be repeated.
type part struct {
	bytes.Buffer
	from   io.Reader
	size   int64
	number int
	last   bool
}

func (p *part) next() error {
	p.Reset()
	if p.last {
		return nil
	}

	n, err := p.ReadFrom(io.LimitReader(p.from, p.size))
	p.number, p.last = p.number+1, n < p.size
	return err
}

func (p *part) reader() io.Reader { return bytes.NewReader(p.Bytes()) }

// sum returns the one checksum that all S3 servers know.
func (p *part) sum() string {
	sum := md5.Sum(p.Bytes())
	return base64.StdEncoding.EncodeToString(sum[:])
}
