// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeBackupStorage means that the bucket for backups refuses a request, or cannot be reached.
const CodeBackupStorage Code = "BackupStorageFailed"

// BackupStorageSpec names the S3-compatible bucket for new backups.
type BackupStorageSpec struct {
	// Server, bucket and an optional folder.
	URL string `json:"url"`
	// Default: the current one, or what the storage reports.
	Region string `json:"region,omitempty"`
	// Required for a new URL.
	AccessKey string `json:"accessKey,omitempty"`
	// Required with accessKey. It is sealed, and never returned.
	SecretKey string `json:"secretKey,omitempty"`
	// Certificates of further CAs in PEM. Default: the current ones.
	TrustBundle string `json:"trustBundle,omitempty"`
	// Total size of each project's backups in the bucket. Default: the current one, or 1024.
	LimitGB int `json:"limitGb,omitempty"`
}

// BackupStorage says where new backups go.
type BackupStorage struct {
	// Omitted while backups stay on the servers.
	URL       string `json:"url,omitempty"`
	Region    string `json:"region,omitempty"`
	AccessKey string `json:"accessKey,omitempty"`
	// Total size of each project's backups there.
	LimitGB int `json:"limitGb"`
	// When the store was last backed up to the bucket, in milliseconds since the Unix epoch.
	SavedTime int64 `json:"savedTime,omitempty"`
	// Why the last attempt to back up the store failed.
	SaveError string `json:"saveError,omitempty"`
	// Earlier buckets that still have backups.
	FormerURLs []string `json:"formerUrls,omitempty"`
}
