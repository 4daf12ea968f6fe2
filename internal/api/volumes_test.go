package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// fakeVolumes admits no token. Package csi tests these routes with the real service.
type fakeVolumes struct{ Volumes }

func (fakeVolumes) AuthenticateAddOn(string, string) (*model.Cluster, error) {
	return nil, model.Errorf(model.CodeInvalidAuthToken, "unknown token")
}

func (f fakeDisks) ResizeDisk(_ context.Context, id string, op model.DiskResizeOperation) (*model.Task, error) {
	return f.record(fmt.Sprint("ResizeDisk ", id, " ", op.CapacityGB))
}

func (f fakeDisks) CopyDisk(_ context.Context, id string, spec model.DiskCopySpec) (*model.Task, error) {
	return f.record("CopyDisk " + id + " " + spec.Name)
}

func (f fakeDisks) AssignDisk(_ context.Context, id string, op model.DiskAssignOperation) (*model.Task, error) {
	return f.record("AssignDisk " + id + " " + op.ClusterID)
}

func TestVolumesAreDeletedOnlyOnRequest(t *testing.T) {
	s := newSociety()
	for query, want := range map[string]string{
		"":                "DeleteCluster cluster",
		"?volumes=keep":   "DeleteCluster cluster",
		"?volumes=delete": "DeleteClusterAndVolumes cluster",
		"?volumes=maybe":  http.StatusText(http.StatusBadRequest),
	} {
		status, _ := s.send("admin", "DELETE /v1/clusters/cluster"+query, "")
		if got := cmp.Or(strings.Join(s.ops.list, ", "), http.StatusText(status)); got != want {
			t.Errorf("%q: got %s, want %s", query, got, want)
		}
	}
}
