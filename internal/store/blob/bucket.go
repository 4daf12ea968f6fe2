package blob

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	attempts     = 4
	abortTimeout = 10 * time.Second
)

// Bucket is a Store below a prefix in an S3-compatible bucket.
type Bucket struct {
	clients      *clients
	name, prefix string
	partSize     int64
}

// NewBucket sends no request. It uses only the spec's credentials, and never those of the machine.
func NewBucket(spec model.BackupStorageSpec) (*Bucket, error) {
	return newBucket(spec, newTransport(spec.TrustBundle))
}

func newBucket(spec model.BackupStorageSpec, transport http.RoundTripper) (*Bucket, error) {
	at, err := input.BucketURL(spec.URL)
	if err != nil {
		return nil, err
	}

	c, err := newClients(at, minio.Options{
		Creds: credentials.NewStaticV4(spec.AccessKey, spec.SecretKey, ""), Region: spec.Region,
		Secure: at.Scheme == "https", Transport: transport, MaxRetries: attempts,
	})
	return &Bucket{c, at.Name, at.Prefix, defaultPart}, err
}

func (b *Bucket) object(key string) string { return path.Join(b.prefix, key) }

// Put implements Store.
func (b *Bucket) Put(ctx context.Context, key string, r io.Reader) error {
	p := &part{from: r, size: b.partSize}
	if err := p.next(); err != nil {
		return err
	}
	if p.last {
		options := minio.PutObjectOptions{DisableContentSha256: true}
		_, err := b.s3(ctx).PutObject(ctx, b.name, b.object(key), p.reader(), int64(p.Len()), p.sum(), "", options)
		return err
	}
	upload, err := b.s3(ctx).NewMultipartUpload(ctx, b.name, b.object(key), minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	if err = b.putParts(ctx, b.object(key), upload, p); err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		_ = b.s3(ctx).AbortMultipartUpload(ctx, b.name, b.object(key), upload) // DeleteFolder finds what is left
	}
	return err
}

// PutSized implements Store.
func (b *Bucket) PutSized(ctx context.Context, key string, size int64, r io.Reader) error {
	_, err := b.s3(ctx).PutObject(ctx, b.name, b.object(key), r, size, "", "", minio.PutObjectOptions{DisableContentSha256: true})
	return err
}

// Open implements Store.
func (b *Bucket) Open(ctx context.Context, key string) (io.ReadSeekCloser, error) {
	file, err := b.s3(ctx).Client.GetObject(ctx, b.name, b.object(key), minio.GetObjectOptions{})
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
	for o := range b.s3(ctx).ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if o.Err != nil {
			return nil, o.Err
		}
		if name := strings.TrimPrefix(o.Key, prefix); name != "" { // some servers list the folder itself
			all = append(all, Entry{name, o.LastModified, o.Size})
		}
	}
	return all, ctx.Err()
}

// Walk implements Store.
func (b *Bucket) Walk(ctx context.Context, folder string) ([]Entry, error) {
	return b.List(ctx, folder)
}

// Delete implements Store.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	return b.s3(ctx).RemoveObject(ctx, b.name, b.object(key), minio.RemoveObjectOptions{})
}

// DeleteFolder deletes the files in a folder, and tries to delete the parts of interrupted uploads.
// Not every server or access key can list those.
func (b *Bucket) DeleteFolder(ctx context.Context, folder string) error {
	prefix := b.object(folder) + "/"
	for u := range b.s3(ctx).ListIncompleteUploads(ctx, b.name, prefix, true) {
		if u.Err == nil && strings.HasPrefix(u.Key, prefix) {
			_ = b.s3(ctx).AbortMultipartUpload(ctx, b.name, u.Key, u.UploadID)
		}
	}
	return DeleteWhere(ctx, b, folder, func(Entry) bool { return true })
}
