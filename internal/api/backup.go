package api

import (
	"context"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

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

// backupRoute registers the route without huma, which would send status 200 before the
// backup has started.
func backupRoute(s *server, o huma.Operation) {
	o.Description += " The backup consists of lines of JSON: a header, one line for each encrypted value, and a checksum. " +
		"A backup without the checksum is incomplete. Image files are not included."
	failure := s.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[model.Error](), true, "Error")
	o.Responses = map[string]*huma.Response{
		"200": {Description: "The backup.",
			Content: map[string]*huma.MediaType{"application/x-ndjson": {Schema: &huma.Schema{Type: huma.TypeString}}}},
		"default": {Description: "Error",
			Content: map[string]*huma.MediaType{"application/json": {Schema: failure}}},
	}
	s.huma.OpenAPI().AddOperation(&o)
	s.handle(o.Method+" "+o.Path, route{operation: o.OperationID, stream: true},
		func(w http.ResponseWriter, r *http.Request) { backup(s, w, r) })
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
