package docker

import (
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/moby/moby/api/types/build"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/api/types/system"

	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const osType = "linux"

// goArchitecture turns the kernel's names into those of images.
var goArchitecture = strings.NewReplacer("x86_64", "amd64", "aarch64", "arm64")

// ping lets the client negotiate the version of the API.
func ping(_ context.Context, q *request) error {
	maps.Copy(q.w.Header(), http.Header{
		"Api-Version": {apiVersion(newestMinor)}, "Ostype": {osType}, "Swarm": {string(swarm.LocalNodeStateInactive)}, "Content-Type": {"text/plain; charset=utf-8"},
	})
	_, err := q.Write([]byte("OK"))
	return err
}

func showVersion(_ context.Context, q *request) error {
	img, err := q.nodeImage()
	if err != nil {
		img = &model.NodeImage{} // existing containers still work
	}
	return q.answer(http.StatusOK, system.VersionResponse{
		Platform: system.PlatformInfo{Name: "Pleiad"}, Version: strings.TrimPrefix(img.Version, "v"), Os: osType, Arch: goArchitecture.Replace(img.Architecture),
		APIVersion: apiVersion(newestMinor), MinAPIVersion: apiVersion(oldestMinor),
	})
}

func showInfo(ctx context.Context, q *request) error {
	p, err1 := store.Lookup(q.Store, store.Projects, q.projectID, model.CodeProjectNotFound)
	index, err2 := q.images.Index(q.projectID)
	all, err3 := summarize(ctx, q, created(q.Store, q.projectID), nil, true)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	info := system.Info{
		ID: p.ID, Name: p.Name, Containers: len(all), Images: len(index), OSType: osType, OperatingSystem: "Pleiad", SystemTime: q.Clock().Format(time.RFC3339Nano),
		MemoryLimit: true, SwapLimit: true, CPUCfsPeriod: true, CPUCfsQuota: true, CPUShares: true, CPUSet: true, PidsLimit: true, IPv4Forwarding: true,
		LoggingDriver: "json-file", Plugins: system.PluginsInfo{Volume: []string{spec.Driver}, Network: []string{"bridge", "host", "null"}},
		IndexServerAddress: "https://" + model.DockerHubIndex + "/v1/", Swarm: swarm.Info{LocalNodeState: swarm.LocalNodeStateInactive},
	}
	if img, err := q.nodeImage(); err == nil {
		info.ServerVersion, info.Architecture = strings.TrimPrefix(img.Version, "v"), img.Architecture
	}
	for _, s := range all {
		switch s.State {
		case container.StateRunning:
			info.ContainersRunning++
		case container.StatePaused:
			info.ContainersPaused++
		default:
			info.ContainersStopped++
		}
	}
	return q.answer(http.StatusOK, info)
}

// pruneBuilds lets "docker system prune" finish. There is never a build cache.
func pruneBuilds(_ context.Context, q *request) error {
	return q.answer(http.StatusOK, build.CachePruneReport{})
}

// maxContext is how much of a declined request is read. A client that cannot send its build context shows only that.
const maxContext = 1 << 30

func decline(_ context.Context, q *request) error {
	_ = http.NewResponseController(q.w).SetReadDeadline(time.Now().Add(quick))
	_, _ = io.CopyN(io.Discard, q.r.Body, maxContext)
	return spec.Decline(q.r.Method, q.path)
}
