package egress

import (
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// DockerMirrors returns the mirrors that the Docker Engine can use: those of Docker Hub without a path. It
// skips the others, because the deployment's settings apply to all kinds.
func DockerMirrors(e model.Egress) []string {
	for _, r := range e.RegistryMirrors {
		if r.Registry == model.DockerHub {
			return slices.DeleteFunc(slices.Clone(r.Endpoints), HasPath)
		}
	}
	return nil
}

// HasPath reports whether the URL of a mirror has a path, or is invalid.
func HasPath(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err != nil || strings.Trim(u.Path, "/") != ""
}
