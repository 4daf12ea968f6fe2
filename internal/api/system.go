package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/pleiad/pleiad/internal/model"
)

// systemTag is the heading of these operations in the OpenAPI document.
const systemTag = "system"

// Available is the answer of /v1/available. The name is part of the OpenAPI document.
type Available struct{}

func systemRoutes(s *server) {
	read(s, operation("getAuth", "GET /v1/auth", systemTag, "Show how to authenticate"),
		func(context.Context) (model.AuthInfo, error) { return publicAuthInfo(s) })
	read(s, operation("getAvailable", "GET /v1/available", systemTag, "Check that the API is available"),
		func(context.Context) (Available, error) { return Available{}, nil })
	read(s, operation("getInfo", "GET /v1/info", systemTag, "Show the version of the server"),
		func(ctx context.Context) (model.Info, error) {
			info, err := currentInfo(s)
			if d, _ := theDeployment(ctx, s.objects); d != nil {
				info.UndoDays = &d.UndoDays
			}
			return info, err
		})
	read(s, operation("getStatus", "GET /v1/status", systemTag, "Show the state of the system's components"),
		func(ctx context.Context) (model.SystemStatus, error) {
			status, err := s.Status(ctx)
			orEmpty(&status.Components)
			return status, err
		})

	read(s, operation("getSystemInfo", "GET /v1/system/info", systemTag, "Show the settings of the deployment and the version of the server"),
		func(ctx context.Context) (model.SystemInfo, error) { return systemInfo(ctx, s) })

	s.handle("GET /healthz", route{quiet: true}, func(w http.ResponseWriter, r *http.Request) { healthz(s, w, r) })
	s.handle("GET /metrics", route{quiet: true, stale: true},
		promhttp.HandlerFor(s.Metrics, promhttp.HandlerOpts{Registry: s.Metrics}).ServeHTTP)
}

func systemInfo(ctx context.Context, s *server) (model.SystemInfo, error) {
	d, err := theDeployment(ctx, s.objects)
	if err == nil && d == nil {
		err = errors.New("the server has no deployment")
	}
	if err != nil {
		return model.SystemInfo{}, err
	}
	shown := deployments.present(d)
	info, err := currentInfo(s)
	return model.SystemInfo{
		Kind: "system", State: shown.State, ImageDatastores: shown.ImageDatastores, Auth: shown.Auth,
		ServiceConfigurations: shown.ClusterConfigurations, Info: info,
	}, err
}

// health is the answer of /healthz.
type health struct {
	Status string     `json:"status"`
	Code   model.Code `json:"code,omitempty"`
}

// healthz tells load balancers whether to send requests to this server. The route is
// public, so the answer contains only the error code; the log has the rest.
func healthz(s *server, w http.ResponseWriter, r *http.Request) {
	if s.Healthy != nil {
		if err := s.Healthy(r.Context()); err != nil {
			s.log.WarnContext(r.Context(), "the server is not healthy", "error", err)
			writeJSON(w, http.StatusServiceUnavailable, health{"error", model.AsError(err).Code})
			return
		}
	}
	writeJSON(w, http.StatusOK, health{Status: "ok"})
}
