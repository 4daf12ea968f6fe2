package docker

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
)

// The endpoint speaks the versions 1.MINOR of Docker's API, from that of Docker 20.10 to that of oldestEngine.
const (
	oldestMinor  = 41
	newestMinor  = 45
	oldestEngine = 26
)

var versionPrefix = regexp.MustCompile(`^/v(\d+)\.(\d+)/`)

func apiVersion(minor int) string { return "1." + strconv.Itoa(minor) }

// splitVersion returns the minor version that a path asks for, and the rest of the path.
func splitVersion(path string) (minor int, rest string, _ error) {
	m := versionPrefix.FindStringSubmatch(path)
	if m == nil {
		return newestMinor, path, nil
	}
	rest = path[len(m[0])-1:]
	minor, _ = strconv.Atoi(m[2]) // a number that is too large becomes the largest one
	switch asked := model.Clip(m[1] + "." + m[2]); {
	case m[1] == "0" || m[1] == "1" && minor < oldestMinor:
		return 0, rest, spec.Invalid("client version %s is too old. Minimum supported API version is %s", asked, apiVersion(oldestMinor)).
			WithAction("use Docker 20.10 or later")
	case m[1] != "1" || minor > newestMinor:
		return 0, rest, spec.Invalid("client version %s is too new. Maximum supported API version is %s", asked, apiVersion(newestMinor))
	}
	return minor, rest, nil
}

// checkEngine refuses a node image whose Engine does not speak newestMinor.
func checkEngine(img *model.NodeImage) error {
	text, _, _ := strings.Cut(strings.TrimPrefix(img.Version, "v"), ".")
	if major, err := strconv.Atoi(text); err != nil || major >= oldestEngine {
		return nil
	}
	return model.Errorf(model.CodeInvalidImageState, "containers need Docker %d or later, but the node image of the cluster type %s has %s",
		oldestEngine, spec.Role.Type, img.Version).
		WithAction("ask an operator to run 'pleiad image build swarm', and to enable the type with that image")
}
