package client

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/client/types"
)

// Import loads an uploaded file, or copies a running server, into an empty cluster.
func (k Clusters) Import(ctx context.Context, id string, spec types.ClusterImportSpec) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "imports"), spec)
}

// UploadImport uploads a file for Import, whose FileID is the id of the returned task. Only ctx limits the call.
func (k Clusters) UploadImport(ctx context.Context, id string, body io.Reader) (*types.Task, error) {
	return k.c.upload(ctx, at("clusters", id, "import_files"), nil, "import", body)
}
