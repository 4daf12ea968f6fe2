package model

import (
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// CodeBackupStorage means that the bucket for backups refuses a request, or cannot be reached.
const CodeBackupStorage Code = "BackupStorageFailed"

const (
	// DefaultBucketLimitGB is how much each project can keep in a bucket by default.
	DefaultBucketLimitGB = 1024
	maxBucketLimitGB     = 1 << 20
)

// BackupStorageSpec names the S3-compatible bucket for new backups.
type BackupStorageSpec struct {
	URL         string `json:"url" doc:"Server, bucket and an optional folder." example:"https://s3.example.com/backups/pleiad"`
	Region      string `json:"region,omitempty" maxLength:"64" doc:"Default: the current one, or what the storage reports."`
	AccessKey   string `json:"accessKey,omitempty" maxLength:"256" doc:"Required for a new URL."`
	SecretKey   string `json:"secretKey,omitempty" maxLength:"256" doc:"Required with accessKey. It is sealed, and never returned."`
	TrustBundle string `json:"trustBundle,omitempty" doc:"Certificates of further CAs in PEM. Default: the current ones."`
	LimitGB     int    `json:"limitGb,omitempty" doc:"Total size of each project's backups in the bucket. Default: the current one, or 1024."`
}

// Checked validates a spec, and returns it in the form to store.
func (s BackupStorageSpec) Checked() (BackupStorageSpec, error) {
	at, err := input.BucketURL(s.URL)
	if err != nil {
		return s, Errorf(CodeInvalidEntity, "url: %v", err)
	}
	s.URL, s.Region = at.String(), strings.TrimSpace(s.Region)
	s.AccessKey, s.SecretKey = strings.TrimSpace(s.AccessKey), strings.TrimSpace(s.SecretKey)
	if (s.AccessKey == "") != (s.SecretKey == "") {
		return s, Errorf(CodeInvalidEntity, "one of accessKey and secretKey is empty").WithAction("pass both --access-key and --secret-key-file")
	}
	if s.LimitGB < 0 || s.LimitGB > maxBucketLimitGB {
		return s, Errorf(CodeInvalidEntity, "limitGb must be 1 to %d (was %d)", maxBucketLimitGB, s.LimitGB)
	}
	if s.TrustBundle != "" {
		certificates, err := input.Certificates([]byte(s.TrustBundle))
		if err != nil {
			return s, Errorf(CodeInvalidEntity, "trustBundle: %v", err)
		}
		s.TrustBundle = input.PEM(certificates)
	}
	return s, nil
}

// BackupStorage says where new backups go.
type BackupStorage struct {
	URL        string   `json:"url,omitempty" doc:"Omitted while backups stay on the servers."`
	Region     string   `json:"region,omitempty"`
	AccessKey  string   `json:"accessKey,omitempty"`
	LimitGB    int      `json:"limitGb" doc:"Total size of each project's backups there."`
	SavedTime  int64    `json:"savedTime,omitempty" doc:"When the store was last backed up to the bucket, in milliseconds since the Unix epoch."`
	SaveError  string   `json:"saveError,omitempty" doc:"Why the last attempt to back up the store failed."`
	FormerURLs []string `json:"formerUrls,omitempty" doc:"Earlier buckets that still have backups."`
}
