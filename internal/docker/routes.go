package docker

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/moby/moby/api/types/common"
)

// Time limits of routes. A stream has none.
const (
	quick  = time.Minute
	slow   = time.Hour // it may boot a machine, or copy an image or a disk
	stream = 0
)

// Route is an operation of Docker's API.
type Route struct {
	// Pattern has a method and a path without a version. A star stands for the name of an object.
	Pattern string
	// Operation names the route in the audit log. It is empty if the route is not audited.
	Operation string

	timeout time.Duration
	serve   handler
}

type handler func(context.Context, *request) error

// routes are tried in order.
var routes = []Route{
	{"GET /_ping", "", quick, ping},
	{"HEAD /_ping", "", quick, ping},
	{"GET /version", "", quick, showVersion},
	{"GET /info", "", quick, showInfo},
	{"GET /events", "", stream, streamEvents},
	{"POST /auth", "dockerLogin", slow, logIn},

	{"GET /containers/json", "", quick, listContainers},
	{"POST /containers/create", "dockerCreateContainer", slow, createContainer},
	{"POST /containers/prune", "dockerPruneContainers", slow, pruneContainers},
	{"GET /containers/*/json", "", quick, on(inspectContainer)},
	{"GET /containers/*/top", "", quick, on(passOn)},
	{"GET /containers/*/changes", "", slow, on(passOn)},
	{"GET /containers/*/stats", "", stream, on(passOn)},
	{"GET /containers/*/logs", "dockerReadLogs", stream, on(readOutput)},
	{"GET /containers/*/export", "dockerExportContainer", stream, on(passOn)},
	{"HEAD /containers/*/archive", "", slow, on(withVolumes)},
	{"GET /containers/*/archive", "dockerCopyFromContainer", stream, on(withVolumes)},
	{"PUT /containers/*/archive", "dockerCopyToContainer", stream, on(withVolumes)},
	{"POST /containers/*/start", "dockerStartContainer", slow, on(startContainer)},
	{"POST /containers/*/restart", "dockerRestartContainer", slow, on(startContainer)},
	{"POST /containers/*/stop", "dockerStopContainer", stream, on(stopContainer)},
	{"POST /containers/*/kill", "dockerKillContainer", quick, on(passOn)},
	{"POST /containers/*/pause", "dockerPauseContainer", quick, on(passOn)},
	{"POST /containers/*/unpause", "dockerUnpauseContainer", quick, on(passOn)},
	{"POST /containers/*/update", "dockerUpdateContainer", quick, on(updateContainer)},
	{"POST /containers/*/rename", "dockerRenameContainer", quick, on(renameContainer)},
	{"POST /containers/*/attach", "dockerAttach", stream, on(readOutput)},
	{"POST /containers/*/resize", "", quick, on(resizeTerminal)},
	{"POST /containers/*/wait", "", stream, on(waitForContainer)},
	{"POST /containers/*/exec", "dockerExec", quick, on(createExec)},
	{"DELETE /containers/*", "dockerRemoveContainer", slow, on(removeContainer)},
	{"POST /exec/*/start", "", stream, passOnExec},
	{"POST /exec/*/resize", "", quick, passOnExec},
	{"GET /exec/*/json", "", quick, passOnExec},

	{"GET /images/json", "", quick, listImages},
	{"POST /images/create", "dockerPullImage", slow, fetchImages},
	{"POST /images/load", "dockerLoadImages", slow, fetchImages},
	{"POST /images/prune", "dockerPruneImages", quick, pruneImages},
	{"GET /images/get", "dockerSaveImages", slow, lendImages},
	{"GET /images/*/get", "dockerSaveImages", slow, lendImages},
	{"GET /images/*/history", "dockerShowHistory", slow, lendImages},
	{"POST /images/*/push", "dockerPushImage", slow, lendImages},
	{"GET /images/*/json", "", quick, inspectImage},
	{"POST /images/*/tag", "dockerTagImage", quick, tagImage},
	{"DELETE /images/*", "dockerRemoveImage", quick, removeImage},

	{"GET /volumes", "", quick, listVolumes},
	{"POST /volumes/create", "dockerCreateVolume", slow, createVolume},
	{"POST /volumes/prune", "dockerPruneVolumes", slow, pruneVolumes},
	{"GET /volumes/*", "", quick, inspectVolume},
	{"DELETE /volumes/*", "dockerRemoveVolume", slow, removeVolume},

	{"GET /networks", "", quick, listNetworks},
	{"POST /networks/create", "dockerCreateNetwork", quick, createNetwork},
	{"POST /networks/prune", "dockerPruneNetworks", quick, pruneNetworks},
	{"GET /networks/*", "", quick, inspectNetwork},
	{"POST /networks/*/connect", "dockerConnectNetwork", quick, connectNetwork},
	{"POST /networks/*/disconnect", "dockerDisconnectNetwork", quick, disconnectNetwork},
	{"DELETE /networks/*", "dockerRemoveNetwork", quick, removeNetwork},

	{"POST /build/prune", "", quick, pruneBuilds},
}

// unknown is the route of all other requests.
var unknown = Route{"* /*", "", quick, decline}

// RouteOf returns the route of a request.
func RouteOf(r *http.Request) Route {
	route, _ := match(r)
	return route
}

// match also returns the name in the request's path.
func match(r *http.Request) (_ Route, name string) {
	_, path, _ := splitVersion(r.URL.Path)
	asked := r.Method + " " + strings.TrimSuffix(path, "/")
	for _, route := range routes {
		before, after, hasName := strings.Cut(route.Pattern, "*")
		rest, starts := strings.CutPrefix(asked, before)
		if name, ends := strings.CutSuffix(rest, after); starts && ends && hasName == (name != "") {
			return route, name
		}
	}
	return unknown, ""
}

// Serve answers a request that the caller has authorized for a project. It reports what the request is
// about to describe, before it answers. After an error it has not answered; see WriteError.
func (e *Endpoint) Serve(w http.ResponseWriter, r *http.Request, projectID string, describe func(string)) error {
	minor, path, err := splitVersion(r.URL.Path)
	if err != nil {
		return err
	}
	route, name := match(r)
	ctx := r.Context()
	if route.timeout != stream {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, route.timeout)
		defer cancel()
	}
	q := &request{Endpoint: e, w: w, r: r, projectID: projectID, minor: minor, path: path, name: name, query: r.URL.Query(), describe: describe}
	describe(name)
	err = route.serve(ctx, q)
	if refusal, ok := errors.AsType[*engineError](err); ok && !q.answered {
		return q.answer(refusal.status, common.ErrorResponse{Message: refusal.message})
	}
	if err != nil && q.answered {
		panic(http.ErrAbortHandler) // the client must notice that the answer is incomplete
	}
	return err
}
