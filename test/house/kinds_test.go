package house

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// kindless are the directories that know kinds only by their descriptions.
var kindless = []string{"internal/control", "internal/api", "internal/cli"}

// mayNameKinds translate for Photon's clients, whose types are fixed.
var mayNameKinds = []string{"internal/api/compat"}

var kindName = regexp.MustCompile(`SWARM|NOMAD|MESOS|model\.Swarm`)

func TestControllerAndClientsNameNoKind(t *testing.T) {
	repository := os.DirFS(root(t))
	for _, dir := range kindless {
		err := fs.WalkDir(repository, dir, func(name string, _ fs.DirEntry, err error) error {
			if slices.Contains(mayNameKinds, name) {
				return fs.SkipDir
			}
			if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(repository, name)
			if found := kindName.Find(source); found != nil {
				t.Errorf("%s names a kind (%s): use its description, model.ClusterKind", name, found)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
