package nodeimage

import (
	"context"
	"fmt"
	"go/version"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/mod/modfile"

	"github.com/pleiad/pleiad"
)

// toolchain is the release of Go that compiles all programs of an image. With one release they
// share their compiled packages, and all have the same fixes of the standard library.
type toolchain struct {
	once sync.Once

	version string
	// setting is the value of GOTOOLCHAIN that selects it.
	setting  string
	warnings []string
}

// pinnedGo returns the toolchain that Pleiad's go.mod names.
func pinnedGo() (string, error) {
	data, err := pleiad.NodeSource.ReadFile("go.mod")
	if err != nil {
		return "", err
	}

	file, err := modfile.Parse("go.mod", data, nil)
	if err != nil {
		return "", err
	}

	return file.Toolchain.Name, nil
}

// choose selects the toolchain when the first program needs it, because Go may have to download it.
func (t *toolchain) choose(ctx context.Context) *toolchain {
	t.once.Do(func() {
		name, err := fetchGo(ctx)
		if err == nil {
			// A later Kubernetes than this release knows may need a later Go.
			t.version, t.setting = name, name+"+auto"
			return
		}

		t.version, t.setting = installedGo(ctx), "local"
		t.warnings = []string{fmt.Sprintf("compiled with this machine's %s, which may lack security fixes: %v", t.version, err)}
	})

	return t
}

// fetchGo makes sure that the machine has the pinned toolchain, or the one that the operator names
// in GOTOOLCHAIN, and returns its name.
func fetchGo(ctx context.Context) (name string, err error) {
	name, _, _ = strings.Cut(os.Getenv("GOTOOLCHAIN"), "+")
	if !version.IsValid(name) {
		if name, err = pinnedGo(); err != nil {
			return "", err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()

	download := command{name: "go", args: []string{"version"}, dir: "/", env: []string{"GOTOOLCHAIN=" + name}}
	if err := retryDownload(ctx, func() error { return download.run(ctx) }); err != nil {
		return "", fmt.Errorf("cannot get %s: %w", name, err)
	}

	return name, nil
}
