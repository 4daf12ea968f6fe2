package blob

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// The parts of an upload grow, so that a small file needs little memory, and S3's limit of 10,000
	// parts still allows 6 TB.
	firstPart  = 8 << 20
	partGrowth = 128 << 10

	attempts     = 4
	abortTimeout = 10 * time.Second
)

// Bucket is a Store below a prefix in an S3-compatible bucket.
type Bucket struct {
	s3           *minio.Core
	name, prefix string
}

// NewBucket sends no request. It uses only the spec's credentials, and never those of the machine.
func NewBucket(spec model.BackupStorageSpec) (*Bucket, error) {
	at, err := input.BucketURL(spec.URL)
	if err != nil {
		return nil, err
	}
	s3, err := minio.NewCore(at.Host, &minio.Options{
		Creds: credentials.NewStaticV4(spec.AccessKey, spec.SecretKey, ""), Region: spec.Region,
		Secure: at.Scheme == "https", Transport: newTransport(spec.TrustBundle), MaxRetries: attempts,
	})
	return &Bucket{s3, at.Name, at.Prefix}, err
}

func (b *Bucket) object(key string) string { return path.Join(b.prefix, key) }

// Put implements Store.
func (b *Bucket) Put(ctx context.Context, key string, r io.Reader) error {
	p := &part{from: r}
	if err := p.next(); err != nil {
		return err
	}
	if p.last {
		_, err := b.s3.PutObject(ctx, b.name, b.object(key), p.reader(), int64(p.Len()), p.sum(), "", minio.PutObjectOptions{DisableContentSha256: true})
		return err
	}
	upload, err := b.s3.NewMultipartUpload(ctx, b.name, b.object(key), minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	if err = b.putParts(ctx, b.object(key), upload, p); err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		_ = b.s3.AbortMultipartUpload(ctx, b.name, b.object(key), upload) // DeleteFolder finds what is left
	}
	return err
}

func (b *Bucket) putParts(ctx context.Context, object, upload string, p *part) error {
	var done []minio.CompletePart
	for p.Len() > 0 {
		sent, err := b.s3.PutObjectPart(ctx, b.name, object, upload, p.number, p.reader(), int64(p.Len()),
			minio.PutObjectPartOptions{Md5Base64: p.sum(), DisableContentSha256: true})
		if err != nil {
			return err
		}
		done = append(done, minio.CompletePart{PartNumber: p.number, ETag: sent.ETag})
		if err := p.next(); err != nil {
			return err
		}
	}
	_, err := b.s3.CompleteMultipartUpload(ctx, b.name, object, upload, done, minio.PutObjectOptions{})
	return err
}

// part holds one piece of a stream, so that a failed request can be repeated.
type part struct {
	bytes.Buffer
	from   io.Reader
	number int
	last   bool
}

func (p *part) next() error {
	p.Reset()
	if p.last {
		return nil
	}
	size := int64(firstPart + p.number*partGrowth)
	n, err := p.ReadFrom(io.LimitReader(p.from, size))
	p.number, p.last = p.number+1, n < size
	return err
}

func (p *part) reader() io.Reader { return bytes.NewReader(p.Bytes()) }

// sum returns the one checksum that all S3 servers know.
func (p *part) sum() string {
	sum := md5.Sum(p.Bytes())
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Open implements Store.
func (b *Bucket) Open(ctx context.Context, key string) (io.ReadSeekCloser, error) {
	file, err := b.s3.Client.GetObject(ctx, b.name, b.object(key), minio.GetObjectOptions{})
	if err != nil {
		return nil, err
	}
	if _, err = file.Stat(); err == nil {
		return file, nil
	}
	_ = file.Close()
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil, fmt.Errorf("%s: %w", key, fs.ErrNotExist)
	}
	return nil, err
}

// List implements Store.
func (b *Bucket) List(ctx context.Context, folder string) ([]Entry, error) {
	var all []Entry
	prefix := b.object(folder) + "/"
	for o := range b.s3.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if o.Err != nil {
			return nil, o.Err
		}
		if name := strings.TrimPrefix(o.Key, prefix); name != "" { // some servers list the folder itself
			all = append(all, Entry{name, o.LastModified})
		}
	}
	return all, ctx.Err()
}

// Delete implements Store.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	return b.s3.RemoveObject(ctx, b.name, b.object(key), minio.RemoveObjectOptions{})
}

// DeleteFolder deletes the files in a folder, and tries to delete the parts of interrupted uploads.
// Not every server or access key can list those.
func (b *Bucket) DeleteFolder(ctx context.Context, folder string) error {
	prefix := b.object(folder) + "/"
	for u := range b.s3.ListIncompleteUploads(ctx, b.name, prefix, true) {
		if u.Err == nil && strings.HasPrefix(u.Key, prefix) {
			_ = b.s3.AbortMultipartUpload(ctx, b.name, u.Key, u.UploadID)
		}
	}
	return DeleteWhere(ctx, b, folder, func(Entry) bool { return true })
}
