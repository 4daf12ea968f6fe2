package client

import (
	"context"
	"io"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// System is the client for the server itself: its health, version and storage.
type System struct{ c *Client }

// Available returns nil if the API can be reached. It needs no token.
func (s System) Available(ctx context.Context) error {
	_, err := get[struct{}](ctx, s.c, at("available"))
	return err
}

// Version returns the server's version.
func (s System) Version(ctx context.Context) (*types.Info, error) {
	return get[types.Info](ctx, s.c, at("info"))
}

// Status returns the health of the system's components.
func (s System) Status(ctx context.Context) (*types.SystemStatus, error) {
	return get[types.SystemStatus](ctx, s.c, at("status"))
}

// Info returns the deployment's settings and the server's version.
func (s System) Info(ctx context.Context) (*types.SystemInfo, error) {
	return get[types.SystemInfo](ctx, s.c, at("system", "info"))
}

// Backup streams a backup, which the caller must close. It is complete only if
// package backup reads it to the end without an error. Only ctx limits the call.
func (s System) Backup(ctx context.Context) (io.ReadCloser, error) {
	response, err := s.c.open(ctx, request{method: http.MethodGet, path: at("system", "backup")})
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// BackupStorage says where backups go.
func (s System) BackupStorage(ctx context.Context) (*types.BackupStorage, error) {
	return get[types.BackupStorage](ctx, s.c, at("system", "backup-storage"))
}

// SetBackupStorage sends new backups to S3-compatible storage.
func (s System) SetBackupStorage(ctx context.Context, spec types.BackupStorageSpec) (*types.Task, error) {
	return s.c.change(ctx, http.MethodPut, at("system", "backup-storage"), spec)
}

// UnsetBackupStorage keeps new backups on the servers.
func (s System) UnsetBackupStorage(ctx context.Context) (*types.Task, error) {
	return s.c.remove(ctx, at("system", "backup-storage"))
}

// CheckBackupStorage tries all that backups do with the bucket.
func (s System) CheckBackupStorage(ctx context.Context) (report types.BucketReport, err error) {
	err = s.c.call(ctx, http.MethodPost, at("system", "backup-storage", "check"), nil, &report)
	return report, err
}

// SaveStore backs up the store to the bucket now.
func (s System) SaveStore(ctx context.Context) (*types.Task, error) {
	return s.c.create(ctx, at("system", "backup-storage", "save"), nil)
}

// SealKeys returns the keys that seal the stored values.
func (s System) SealKeys(ctx context.Context) (*types.SealKeys, error) {
	return get[types.SealKeys](ctx, s.c, at("system", "seal-keys"))
}

// CA returns the installation's CA and the progress of its rotation.
func (s System) CA(ctx context.Context) (*types.CAStatus, error) {
	return get[types.CAStatus](ctx, s.c, at("system", "ca"))
}

// StartCARotation creates the next CA, and announces it to nodes and clients.
func (s System) StartCARotation(ctx context.Context) (*types.Task, error) {
	return s.c.create(ctx, at("system", "ca", "start_rotation"), nil)
}

// FinishCARotation replaces the CA with the next one.
func (s System) FinishCARotation(ctx context.Context, op types.CAFinishOperation) (*types.Task, error) {
	return s.c.create(ctx, at("system", "ca", "finish_rotation"), op)
}
