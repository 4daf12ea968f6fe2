package api

import (
	"context"
	"io"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// ClusterImports is the service that loads data from elsewhere into clusters.
type ClusterImports interface {
	Import(ctx context.Context, clusterID string, spec model.ClusterImportSpec) (*model.Task, error)
	Upload(ctx context.Context, clusterID string, body io.Reader) (*model.Task, error)
	Download(ctx context.Context, nodeID, id string, w io.Writer) error
}

type importUpload struct {
	ID string `path:"id"`
	upload
}

func clusterImportRoutes(s *server) {
	o := clusters.op("importClusterData", "POST /v1/clusters/{id}/imports", "Load a file or copy a running server into an empty cluster")
	change(s, o, clusters, func(ctx context.Context, id string, spec model.ClusterImportSpec) (*model.Task, error) {
		return s.ClusterImports.Import(ctx, id, spec)
	})

	o = clusters.op("uploadImportFile", "POST /v1/clusters/{id}/import_files", "Upload a file for an import")
	o.Description += " The body is multipart/form-data with the part file. The task's id is the fileId of the import, for an hour."
	registerUpload(s, o, nil, func(ctx context.Context, in *importUpload) (*answer[model.Task], error) {
		if _, err := clusters.find(ctx, s.objects, in.ID); err != nil {
			return answered(ctx, s, model.Task{}, err)
		}
		part, err := filePart(&in.upload, nil)
		if err != nil {
			return answered(ctx, s, model.Task{}, err)
		}

		return answerTask(ctx, s)(receive(part, func(_ string, body io.Reader) (*model.Task, error) {
			return s.ClusterImports.Upload(ctx, in.ID, body)
		}))
	})
}

// downloadForNode writes a backup or the file of an import. Agents know only one way to ask for both.
func downloadForNode(ctx context.Context, s *server, nodeID, name string, w io.Writer) error {
	if id, isImport := strings.CutPrefix(name, kind.ImportFilePrefix); isImport {
		return s.ClusterImports.Download(ctx, nodeID, id, w)
	}
	return s.ClusterBackups.DownloadBackup(ctx, nodeID, name, w)
}
