package api

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/internal/model"
)

type fakeImports struct{ *calls }

func (f fakeImports) Import(_ context.Context, id string, s model.ClusterImportSpec) (*model.Task, error) {
	return f.record("Import " + id + " " + s.URL)
}

func (f fakeImports) Upload(_ context.Context, id string, _ io.Reader) (*model.Task, error) {
	return f.record("Upload " + id)
}

func (fakeImports) Download(context.Context, string, string, io.Writer) error { return nil }
