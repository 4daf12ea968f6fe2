package api

import (
	"context"
	"io"
	"math"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Upgrades is the service that checks clusters for an upgrade, and upgrades many of them.
type Upgrades interface {
	CheckUpgrade(ctx context.Context, clusterID string, spec model.ClusterUpgradeCheckSpec) (*model.Task, error)
	RollOutImage(ctx context.Context, imageID string, spec model.ImageRolloutSpec) (*model.Task, error)
}

// SBOMs is the service that has the lists of the software in images.
type SBOMs interface {
	ExportSBOM(ctx context.Context, imageID string, w io.Writer) error
}

func checkUpgradeRoute(s *server) {
	o := clusters.op("checkClusterUpgrade", "POST /v1/clusters/{id}/check_upgrade", "Look for what stands in the way of a cluster's upgrade")
	o.Description += " The task fails if it finds something."
	change(s, o, clusters, func(ctx context.Context, id string, spec model.ClusterUpgradeCheckSpec) (*model.Task, error) {
		return s.Upgrades.CheckUpgrade(ctx, id, spec)
	})
}

func rollOutRoute(s *server) {
	o := images.op("rollOutImage", "POST /v1/images/{id}/roll_out", "Upgrade many clusters to an image, and stop at the first failure")
	change(s, o, images, func(ctx context.Context, id string, spec model.ImageRolloutSpec) (*model.Task, error) {
		return s.Upgrades.RollOutImage(ctx, id, spec)
	})
}

func sbomRoute(s *server) {
	o := images.op("getImageSBOM", "GET /v1/images/{id}/sbom", "Download the list of an image's software, as CycloneDX")
	o.Parameters = []*huma.Param{{Name: "id", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString}}}
	fileRoute(s, o, "application/octet-stream", func(w http.ResponseWriter, r *http.Request) {
		if _, err := images.get(r.Context(), s.objects, r.PathValue("id")); err != nil {
			s.refuse(w, r, err)
			return
		}
		sendFile(s, w, r, func(id string, out io.Writer) error { return s.SBOMs.ExportSBOM(r.Context(), id, out) })
	})
}

// newerImage returns the newest image that supersedes the one with an id, or nil.
func newerImage(ctx context.Context, from objects, id string) (*model.NewerImage, error) {
	all, err := stored(store.Images)(from).List(ctx, Query{Limit: math.MaxInt32})
	for _, img := range all {
		if img.ID == id {
			return model.NewestOver(img, all), err
		}
	}
	return nil, err
}
