package spec

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// missingFeature is a part of Docker's API that the endpoint does not serve.
type missingFeature struct {
	paths                    []string
	feature, reason, instead string
}

var missingFeatures = []missingFeature{
	{[]string{"/build", "/session", "/grpc"}, "docker build", "a project has no machine to build on",
		"build the image elsewhere, and push it to a registry or copy it with 'docker save | docker load'"},
	{[]string{"/commit"}, "docker commit", "a container's machine keeps no images for others", "use 'docker export | docker import'"},
	{[]string{"/swarm", "/services", "/nodes", "/tasks", "/secrets", "/configs"}, "swarm mode", ownMachine,
		"create a swarm with 'pleiad cluster create --type SWARM'"},
	{[]string{"/plugins"}, "docker plugin", "a machine lasts only as long as its container", "use a swarm, whose nodes stay"},
	{[]string{"/images/search", "/distribution"}, "asking a registry about images", "only machines connect to registries",
		"use the registry's own page, or 'docker pull'"},
	{[]string{"/system/df"}, "docker system df", "containers and volumes count against the project's quota", "see 'pleiad project show PROJECT' and 'docker images'"},
}

// Decline returns the error for a request without a route.
func Decline(method, path string) *model.Error {
	for _, m := range missingFeatures {
		if slices.ContainsFunc(m.paths, func(start string) bool { return strings.HasPrefix(path, start) }) {
			return Unsupported(m.feature, m.reason, m.instead)
		}
	}
	return Unsupported(model.Clip(method+" "+model.Printable(path)), "this endpoint has only a part of Docker's API", "see /manual/use/containers on the server")
}
