package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	fileobjects "github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/control/files/sets"
	"github.com/pleiad/pleiad/internal/model"
)

// Losses is the service that finds out what a request destroys.
type Losses interface {
	Forbid(ctx context.Context, route string) context.Context
}

// destructive lists the routes that can destroy data, or something that a backup needs. A preview runs them on a fork of the
// store, so they must contact nothing from there. A transaction of any other route fails if it destroys something.
var destructive = []string{
	"DELETE /v1/clusters/{id}",
	"PATCH /v1/clusters/{id}",
	"POST /v1/clusters/{id}/resize",
	"POST /v1/clusters/{id}/change_version",
	"POST /v1/clusters/{id}/check_upgrade",
	"POST /v1/clusters/{id}/resume",
	"POST /v1/clusters/{id}/actions",
	"POST /v1/clusters/{id}/nodes/{node}/replace",
	"POST /v1/clusters/{id}/pools/{pool}/resize",
	"DELETE /v1/clusters/{id}/pools/{pool}",
	"POST /v1/clusters/{id}/restore",
	"POST /v1/clusters/{id}/recovery",
	"PUT /v1/clusters/{id}/backup_schedule",
	"DELETE /v1/backups/{id}",
	"POST /v1/backups/{id}/restore_namespace",
	"POST /v1/data-backups/{id}/restore",
	"DELETE /v1/data-backups/{id}",
	"PUT /v1/vms/{id}/backup_schedule",
	"PUT /v1/disks/{id}/backup_schedule",
	"PUT /v1/system/backup-storage",
	"DELETE /v1/vms/{id}",
	"DELETE /v1/disks/{id}",
	"DELETE /v1/deleted/{id}",
	"DELETE /v1/subnets/{id}",
	"DELETE /v1/images/{id}",
	"POST /v1/images/{id}/roll_out",
	"DELETE /v1/flavors/{id}",
	"DELETE /v1/availabilityzones/{id}",
	"DELETE /v1/orphans/{id}",
	"POST /v1/hosts/{id}/enter_maintenance",
	"DELETE /v1/hosts/{id}",
	"DELETE /v1/projects/{id}",
	"DELETE /v1/tenants/{id}",
	"POST /v1/tasks/{id}/cancel",
}

// stepsRoute sends requests to the other routes. Its preview is a plan.
const stepsRoute = "POST /v1/files/steps"

// forbidLosses holds a route to its declaration.
func forbidLosses(s *server, pattern string, next http.HandlerFunc) http.HandlerFunc {
	if s.Losses == nil || pattern == stepsRoute || slices.Contains(destructive, pattern) {
		return next
	}
	return func(w http.ResponseWriter, r *http.Request) {
		next(w, r.WithContext(s.Losses.Forbid(r.Context(), pattern)))
	}
}

func previewRoute(s *server) {
	o := operation("previewChange", "POST /v1/previews", systemTag, "Show what a request would destroy, without carrying it out")
	o.Description = "Needs the permissions of that request. Only a route that can destroy something is checked for other refusals."
	o = withRoute(withBody(whilePaused(o)), func(rt *route) { rt.readOnly = true })

	huma.Register(s.huma, o, func(ctx context.Context, in *withSpec[model.ChangeRequest]) (*answer[model.ChangePreview], error) {
		preview, err := previewChange(ctx, s, in.Body)
		return answered(ctx, s, preview, err)
	})
}

func previewChange(ctx context.Context, s *server, request model.ChangeRequest) (preview model.ChangePreview, _ error) {
	pattern, err := patternOf(s, request)
	if err != nil || !slices.Contains(destructive, pattern) {
		return model.ChangePreview{Losses: []model.Loss{}}, err
	}

	err = rehearsing(ctx, s, func() error {
		user, world, err := newDelegate(ctx, s).Rehearse(ctx)
		if err != nil {
			return err
		}
		if err := world.Ledger.Refresh(); err != nil {
			return err
		}

		sent := fileobjects.Request{Method: request.Method, Path: strings.TrimPrefix(request.Path, "/v1"), Body: request.Body}
		if request.Body == nil {
			sent.Body = struct{}{}
		}

		_, preview, err = sets.Try(ctx, user, world, sent)
		return err
	})

	if refusal, ok := errors.AsType[*model.Error](err); ok && refusal.Code != model.CodeInternalError {
		return model.ChangePreview{Losses: []model.Loss{}, Refusal: refusal}, nil
	}
	return preview, err
}

// patternOf returns the route of a request.
func patternOf(s *server, request model.ChangeRequest) (pattern string, _ error) {
	target, err := url.ParseRequestURI(request.Path)
	if err == nil && strings.HasPrefix(request.Path, "/v1/") && path.Clean(target.Path) == target.Path {
		_, pattern = s.mux.Handler(&http.Request{Method: request.Method, URL: target})
	}

	if pattern == stepsRoute {
		return "", model.Errorf(model.CodeInvalidEntity, "path: files have a preview of their own").WithAction("use POST /v1/files/plans")
	}
	if _, exists := rules[pattern]; !exists {
		return "", model.Errorf(model.CodeInvalidEntity, "path: the API has no route %s %q", request.Method, model.Clip(request.Path)).
			WithAction("pass a path that starts with /v1; see /manual/reference/api on the server")
	}
	return pattern, nil
}
