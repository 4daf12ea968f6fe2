package api

import (
	"context"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// Buckets is the service that chooses where backups go.
type Buckets interface {
	BackupStorage(ctx context.Context) (model.BackupStorage, error)
	SetBackupStorage(ctx context.Context, spec model.BackupStorageSpec) (*model.Task, error)
	UnsetBackupStorage(ctx context.Context) (*model.Task, error)
	SaveStore(ctx context.Context) (*model.Task, error)
	CheckBackupStorage(ctx context.Context) (model.BucketReport, error)
}

func bucketRoutes(s *server) {
	const path = " /v1/system/backup-storage"
	storage := s.Buckets
	read(s, operation("getBackupStorage", "GET"+path, systemTag, "Show where backups go"), storage.BackupStorage)
	create(s, operation("setBackupStorage", "PUT"+path, systemTag, "Send new backups to S3-compatible storage"), storage.SetBackupStorage)
	trigger(s, operation("unsetBackupStorage", "DELETE"+path, systemTag, "Keep new backups on the servers"), storage.UnsetBackupStorage)
	trigger(s, whilePaused(operation("saveStore", "POST"+path+"/save", systemTag, "Back up the store to the bucket now")), storage.SaveStore)

	check := operation("checkBackupStorage", "POST"+path+"/check", systemTag, "Try all that backups do with the bucket")
	check.DefaultStatus = http.StatusCreated
	read(s, check, storage.CheckBackupStorage)
}

func backupRoutes(s *server) {
	backupRoute(s, operation("getBackup", "GET /v1/system/backup", systemTag, "Download a backup"))
	read(s, operation("getSealKeys", "GET /v1/system/seal-keys", systemTag, "List the keys that encrypt the store"),
		func(ctx context.Context) (model.SealKeys, error) {
			keys, err := s.Backups.SealKeys(ctx)
			orEmpty(&keys.Pending)
			orEmpty(&keys.Keys)
			return keys, err
		})
}

func backupRoute(s *server, o huma.Operation) {
	o.Description += " The backup consists of lines of JSON: a header, one line for each encrypted value, and a checksum. " +
		"A backup without the checksum is incomplete. Image files are not included."
	fileRoute(s, o, "application/x-ndjson", func(w http.ResponseWriter, r *http.Request) { backup(s, w, r) })
}

// fileRoute registers a route without huma, which would send status 200 before the backup has started.
func fileRoute(s *server, o huma.Operation, contentType string, h http.HandlerFunc) {
	failure := s.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[model.Error](), true, "Error")
	o.Responses = map[string]*huma.Response{
		"200": {Description: "The file.",
			Content: map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString}}}},
		"default": {Description: "Error",
			Content: map[string]*huma.MediaType{"application/json": {Schema: failure}}},
	}
	s.huma.OpenAPI().AddOperation(&o)
	rt := o.Metadata[routeKey].(route)
	rt.stream = true
	s.handle(o.Method+" "+o.Path, rt, h)
}

// backup streams a backup. If it fails halfway, it aborts the connection, so that the
// client notices that the backup is incomplete.
func backup(s *server, w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	out := newProgressWriter(w, "application/x-ndjson")
	err := s.Backups.Backup(ctx, out)
	switch {
	case err == nil:
	case !out.started:
		s.refuse(w, r, err)
	default:
		s.log.ErrorContext(ctx, "a backup failed halfway", "request", requestID(ctx), "error", err)
		panic(http.ErrAbortHandler)
	}
}
