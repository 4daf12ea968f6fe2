package blob

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
)

// ErrDelayed means that a bucket shows a change only later. Backups work, but one that has just been made may seem to be missing.
var ErrDelayed = errors.New("a file that was written or deleted does not show that at once")

var errChangedContent = errors.New("a file came back with other content")

// Trial does to a bucket what backups do, with one file in a folder of its own. Call its methods in their order.
type Trial struct {
	bucket      *Bucket
	folder, key string
	// versions has the ids that a bucket with versioning has given to the file.
	versions []string
}

// NewTrial sends no request. Trials in the same folder do not disturb each other.
func NewTrial(b *Bucket, folder string) *Trial {
	return &Trial{bucket: b, folder: folder, key: folder + "/" + rand.Text()}
}

// List comes first, because some servers create a bucket that is written to.
func (t *Trial) List(ctx context.Context) error {
	_, err := t.bucket.List(ctx, t.folder)

	return err
}

// Write stores a small file, reads its end as restic does, and looks for it in the list.
func (t *Trial) Write(ctx context.Context) error {
	content := []byte(rand.Text())
	if err := t.put(ctx, t.bucket, content); err != nil {
		return err
	}
	if err := t.expect(ctx, content, int64(len(content)/2)); err != nil {
		return err
	}

	listed, err := t.bucket.List(ctx, t.folder)
	if err == nil && !slices.ContainsFunc(listed, func(e Entry) bool { return t.folder+"/"+e.Name == t.key }) {
		return ErrDelayed
	}

	return err
}

// WriteParts stores a file in three parts, and reads it back.
func (t *Trial) WriteParts(ctx context.Context) error {
	content := make([]byte, 2*smallestPart+1024)
	rand.Read(content)

	small := *t.bucket
	small.partSize = smallestPart
	if err := t.put(ctx, &small, content); err != nil {
		return err
	}

	return t.expect(ctx, content, 0)
}

func (t *Trial) put(ctx context.Context, b *Bucket, content []byte) error {
	if err := b.Put(ctx, t.key, bytes.NewReader(content)); err != nil {
		return err
	}

	stored, err := b.s3(ctx).StatObject(ctx, b.name, b.object(t.key), minio.StatObjectOptions{})
	if err == nil && stored.VersionID != "" && stored.VersionID != "null" {
		t.versions = append(t.versions, stored.VersionID)
	}

	return err
}

// expect reads the file from an offset on.
func (t *Trial) expect(ctx context.Context, content []byte, offset int64) error {
	file, err := t.bucket.Open(ctx, t.key)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()

	if _, err := file.Seek(offset, io.SeekStart); err != nil {
		return err
	}

	stored, err := io.ReadAll(io.LimitReader(file, int64(len(content))+1))
	if err == nil && !bytes.Equal(stored, content[offset:]) {
		return errChangedContent
	}

	return err
}

// Delete deletes the file, also if ctx has ended. Call it even after a failure.
func (t *Trial) Delete(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()

	b := t.bucket
	if err := b.Delete(ctx, t.key); err != nil {
		return err
	}
	for _, id := range t.versions { // backups do not need this right
		_ = b.s3(ctx).RemoveObject(ctx, b.name, b.object(t.key), minio.RemoveObjectOptions{VersionID: id})
	}

	if _, err := b.s3(ctx).StatObject(ctx, b.name, b.object(t.key), minio.StatObjectOptions{}); err == nil {
		return ErrDelayed
	}

	return nil
}

// KeepsVersions reports whether the bucket keeps deleted files for good. It also says so if the keys may not read its rules.
func (t *Trial) KeepsVersions(ctx context.Context) bool {
	if len(t.versions) == 0 {
		return false
	}

	rules, err := t.bucket.s3(ctx).GetBucketLifecycle(ctx, t.bucket.name)

	return err != nil || !slices.ContainsFunc(rules.Rules, t.expiresVersions)
}

func (t *Trial) expiresVersions(r lifecycle.Rule) bool {
	prefix := r.Prefix + r.RuleFilter.Prefix + r.RuleFilter.And.Prefix // a rule has one of them
	coversAll := strings.HasPrefix(t.bucket.prefix+"/", prefix)

	return r.Status == "Enabled" && coversAll && !r.NoncurrentVersionExpiration.IsDaysNull()
}
