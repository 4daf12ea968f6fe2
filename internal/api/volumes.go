package api

import (
	"context"
	"net/http"

	controltasks "github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
)

// Volumes serves the storage driver of a cluster. Its methods return when the work is done.
type Volumes interface {
	List(cl *model.Cluster) ([]model.Volume, error)
	Create(ctx context.Context, cl *model.Cluster, spec model.VolumeCreateSpec) (model.Volume, error)
	Attach(ctx context.Context, cl *model.Cluster, id string, to model.VolumeAttachment) (model.Volume, error)
	Detach(ctx context.Context, cl *model.Cluster, id string, from model.VolumeAttachment) (model.Volume, error)
	Resize(ctx context.Context, cl *model.Cluster, id string, op model.DiskResizeOperation) (model.Volume, error)
	Delete(ctx context.Context, cl *model.Cluster, id string) error
}

// AddOnTokens returns the cluster in which the named add-on has a token.
type AddOnTokens interface {
	AuthenticateAddOn(name, token string) (*model.Cluster, error)
}

const maxVolumeRequest = 4 << 10

type clusterKey struct{}

// checkAddOn admits an add-on of a cluster, with the limits and the audit of a user.
func checkAddOn(s *server, rt route, r *http.Request) (context.Context, error) {
	token, err := bearerToken(r)
	if err != nil {
		return nil, err
	}
	if err := s.catchUp(r.Context(), rt); err != nil {
		return nil, err
	}
	cl, err := s.AddOnTokens.AuthenticateAddOn(string(rt.audience), token)
	if err != nil {
		return nil, err
	}
	n := noteOf(r.Context())
	n.caller = "cluster:" + cl.ID
	if err := s.limits.admitUser(n, !isRead(r)); err != nil {
		return nil, err
	}
	ctx := controltasks.RequestedBy(context.WithValue(r.Context(), clusterKey{}, cl), n.caller)
	if !isRead(r) { // add-ons change only volumes
		n.entry.Object = model.Entity{Kind: disks.kind, ID: model.Clip(r.PathValue("id"))}
		ctx = markAudited(ctx, s)
	}
	return ctx, s.refusePaused(rt, r)
}

// volumeRoutes ignore unknown fields, because the driver in a node image can be newer than the server.
func volumeRoutes(s *server) {
	const all, one = model.VolumesPath, model.VolumesPath + "/{id}"
	serveVolumes(s, "listVolumes", "GET "+all, func(_ context.Context, cl *model.Cluster, _ string, _ struct{}) ([]model.Volume, error) {
		return s.Volumes.List(cl)
	})
	serveVolumes(s, "createVolume", "POST "+all, func(ctx context.Context, cl *model.Cluster, _ string, spec model.VolumeCreateSpec) (model.Volume, error) {
		v, err := s.Volumes.Create(ctx, cl, spec)
		entry := &noteOf(ctx).entry
		entry.Object.ID, entry.ObjectName = v.ID, model.Clip(spec.Name)
		return v, err
	})
	serveVolumes(s, "attachVolume", "POST "+one+"/attach", s.Volumes.Attach)
	serveVolumes(s, "detachVolume", "POST "+one+"/detach", s.Volumes.Detach)
	serveVolumes(s, "resizeVolume", "POST "+one+"/resize", s.Volumes.Resize)
	serveVolumes(s, "deleteVolume", "DELETE "+one, func(ctx context.Context, cl *model.Cluster, id string, _ struct{}) (struct{}, error) {
		return struct{}{}, s.Volumes.Delete(ctx, cl, id)
	})
}

// serveVolumes serves one route. In is struct{} if the request has no body.
func serveVolumes[In, Out any](s *server, operation, pattern string, do func(context.Context, *model.Cluster, string, In) (Out, error)) {
	rt := route{operation: operation}
	if _, empty := any(new(In)).(*struct{}); !empty {
		rt.maxBody = maxVolumeRequest
	}
	s.handle(pattern, rt, func(w http.ResponseWriter, r *http.Request) {
		var in In
		if rt.maxBody > 0 {
			if err := decodeNode(r, &in); err != nil {
				s.refuse(w, r, err)
				return
			}
		}
		ctx, release := s.untilStopping(r.Context())
		defer release()
		out, err := do(ctx, ctx.Value(clusterKey{}).(*model.Cluster), r.PathValue("id"), in)
		agents{s}.answer(w, r, out, err)
	})
}
