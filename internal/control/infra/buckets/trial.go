package buckets

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob"
)

const (
	trialFolder  = "pleiad.check"
	checkTimeout = 25 * time.Second
	// partsTimeout allows for a line of 12 Mbit/s.
	partsTimeout = 15 * time.Second
)

// CheckBackupStorage tries all that backups do with the current bucket.
func (s *Service) CheckBackupStorage(ctx context.Context) (model.BucketReport, error) {
	b, err := required(s.Store)
	if err != nil {
		return model.BucketReport{}, err
	}
	bucket, err := s.Open(b.ID)
	if err != nil {
		return model.BucketReport{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	r := try(ctx, bucket)
	if r.failure == nil {
		r.note("owner", "the bucket has this installation's marker", checkMarker(ctx, bucket, marker{s.Installation, b.ID}))
	}

	return model.BucketReport{Findings: r.findings}, nil
}

func checkMarker(ctx context.Context, bucket *blob.Bucket, want marker) error {
	got, err := readMarker(ctx, bucket)
	if errors.Is(err, fs.ErrNotExist) || err == nil && got != want {
		return model.Errorf(model.CodeBackupStorage, "the bucket's file %s is missing or has changed, so its backups may be gone too", markerFile).
			WithAction("remove any rule that expires current files; then run 'pleiad backup-storage set', and take new backups")
	}

	return err
}

// report is the result of a trial.
type report struct {
	findings []model.Finding
	warnings []model.Error
	// failure is the first one.
	failure *model.Error
}

func try(ctx context.Context, bucket *blob.Bucket) *report {
	r, trial := &report{}, blob.NewTrial(bucket, trialFolder)
	if !r.note("list", "the keys can list files", trial.List(ctx)) {
		return r
	}

	if r.note("write", "a new file is listed at once, and can be read in part", trial.Write(ctx)) {
		r.tryParts(ctx, trial)
	}
	r.note("delete", "a deleted file is gone", trial.Delete(ctx))

	if trial.KeepsVersions(ctx) {
		r.warn("versions", "the bucket keeps versions, and Pleiad sees no rule that expires them, so deleted backups still take space",
			"add a lifecycle rule that expires noncurrent versions, but never current ones")
	}

	return r
}

func (r *report) tryParts(ctx context.Context, trial *blob.Trial) {
	limited, cancel := context.WithTimeout(ctx, partsTimeout)
	defer cancel()

	err := trial.WriteParts(limited)
	if err != nil && limited.Err() != nil && ctx.Err() == nil { // a slow line is no reason to refuse the bucket
		r.warn("parts", "the bucket is too slow to try a multipart upload", "take a backup of more than 16 MiB to test that")
		return
	}

	r.note("parts", "a file of three parts comes back unchanged", err)
}

// note adds a finding, and reports whether the check has passed.
func (r *report) note(check, shown string, err error) bool {
	if err == nil {
		r.findings = append(r.findings, model.Finding{Check: check, Severity: model.SeverityOK, Message: shown})
		return true
	}

	if errors.Is(err, blob.ErrDelayed) {
		r.warn(check, err.Error(), "remove any cache between the server and the storage")
		return true
	}

	cause, isForUsers := errors.AsType[*model.Error](err)
	if !isForUsers {
		cause = blob.Explain(err)
	}
	if r.failure == nil {
		r.failure = cause
	}
	found := model.Finding{Check: check, Severity: model.SeverityError, Message: cause.Message, Action: cause.Action}
	r.findings = append(r.findings, found)

	return false
}

func (r *report) warn(check, message, action string) {
	r.findings = append(r.findings, model.Finding{Check: check, Severity: model.SeverityWarning, Message: message, Action: action})
	r.warnings = append(r.warnings, *model.Errorf(model.CodeBackupStorage, "%s", message).WithAction("%s", action))
}
