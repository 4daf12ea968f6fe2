package control_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/backup"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

func TestBucketMustTakeParts(t *testing.T) {
	w, s3 := newBackupWorld(t, 64), s3test.Start(t)
	s3.RefuseParts()

	_, err := w.s.Buckets.SetBackupStorage(t.Context(), s3.Spec)
	checkRefusal(t, err, "backups need multipart uploads")
	if left := s3.Keys(t, ""); len(left) > 0 {
		t.Errorf("got the keys %q, want none", left)
	}
}

func TestBackupsGoToABucket(t *testing.T) {
	w, ctx := newLogWorld(t), t.Context()
	s3, local := s3test.Start(t), w.backup(w.Done(w.backUp(w.cluster)))
	_, err := w.s.Buckets.SetBackupStorage(ctx, model.BackupStorageSpec{URL: s3.Spec.URL, AccessKey: s3.Spec.AccessKey, SecretKey: "wrong"})
	checkRefusal(t, err, "check the secret key")
	w.Done(w.s.Buckets.SetBackupStorage(ctx, s3.Spec))
	w.Done(w.s.Buckets.SetBackupStorage(ctx, model.BackupStorageSpec{URL: s3.Spec.URL + "/", LimitGB: 7}))
	_, err = w.s.Buckets.SetBackupStorage(ctx, model.BackupStorageSpec{URL: s3.Spec.URL + "/elsewhere"})
	checkRefusal(t, err, "a new URL needs accessKey")
	stranger := buckets.Service{Registry: &buckets.Registry{Base: w.s.Buckets.Base, Installation: "another"}}
	_, err = stranger.SetBackupStorage(ctx, s3.Spec)
	checkRefusal(t, err, "another installation")
	if got, err := w.s.Buckets.BackupStorage(ctx); err != nil || got.LimitGB != 7 || got.URL != s3.Spec.URL || got.FormerURLs != nil {
		t.Errorf("got %+v, %v, want one bucket with the new limit", got, err)
	}

	w.Clock.Advance(10 * time.Second)
	b := w.increment()
	w.check(w.put("one", contentOf(b.ID)))
	if _, err := os.Stat(w.file("a", b.ID)); err == nil || b.BaseID != "" || b.LogID == local.LogID {
		t.Errorf("got %+v, want a backup that needs nothing on the server", b)
	}
	pollUntil(t, "a backup of the store with the new backup's key", func() bool {
		file, err := buckets.OpenStoreBackup(ctx, s3.Spec, time.Time{})
		if err != nil {
			return false
		}
		defer func() { w.check(file.Close()) }()
		summary, err := backup.Read(file, nil)
		return err == nil && summary.Objects["backup-secrets"] == 2
	})
	for _, key := range s3.Keys(t, "") {
		if content := s3.Content(t, key); strings.Contains(content, b.ID+b.ID) || strings.Contains(content, s3.Spec.SecretKey) {
			t.Errorf("got plain text in %s, want it encrypted", key)
		}
	}

	w.Done(w.s.Buckets.UnsetBackupStorage(ctx))
	for _, id := range []string{local.ID, b.ID} {
		var got strings.Builder
		if err := w.s.Backups.ExportBackup(ctx, id, &got); err != nil || got.String() != contentOf(id) {
			t.Errorf("got %d bytes and %v, want the uploaded content", got.Len(), err)
		}
	}
	files := func() int { return len(s3.Keys(t, "clusters/")) + len(s3.Keys(t, "changes/")) }
	if got := files(); got != 2 {
		t.Errorf("got %d files in the bucket, want the backup and that of its log", got)
	}
	w.Done(w.s.Backups.DeleteBackup(ctx, b.ID))
	pollUntil(t, "the bucket to lose the files", func() bool { return files() == 0 })
}
