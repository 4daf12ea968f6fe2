package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestUpgradeObstacles(t *testing.T) {
	const (
		api    = `apiserver_requested_deprecated_apis{group="resource.k8s.io",removed_release="1.38",resource="deviceclasses",subresource="",version="v1beta1"} 1` + "\n"
		budget = "budget 2 1 2 shop/db \n"
		inUse  = "clients use deviceclasses of resource.k8s.io/v1beta1, which v1.38 removes"
		blocks = "the disruption budget shop/db allows no eviction (1 of 2 pods are healthy, and it needs 2)"
	)
	for _, tt := range []struct {
		output, version string
		force           bool
		want            string
	}{
		{"\n", "v1.38.0", false, ""},
		{api, "v1.37.9", false, ""},
		{strings.Replace(api, "1.38", "1.100", 1), "v1.38.0", false, ""},
		{strings.Replace(api, "1.38", "", 1), "v1.38.0", false, ""},
		{api + api, "v1.38.0-rc.1", false, inUse},
		{api + budget, "v1.38.2", false, inUse + "; " + blocks},
		{api + budget, "v1.38.2", true, inUse},
		{budget, "v1.37.9", true, ""},
	} {
		check := &model.RunningUpgradeCheck{Version: tt.version}
		check.Spec.Force = tt.force
		got := ""
		if err := upgradeObstacles(&model.Cluster{UpgradeCheck: check}, tt.output); err != nil {
			_, got, _ = strings.Cut(err.Message, ": ")
		}
		if got != tt.want {
			t.Errorf("%q for %s, force %t: got %q, want %q", tt.output, tt.version, tt.force, got, tt.want)
		}
	}
}

func TestUpgradeCheckFindsOneRemovedAPIAmongMany(t *testing.T) {
	const metric = `apiserver_requested_deprecated_apis{group=%q,removed_release=%q,resource="things",subresource="",version="v1beta1"} 1` + "\n"
	var metrics string
	for i := range 12 {
		metrics += fmt.Sprintf(metric, fmt.Sprint("later", i), "1.100")
	}
	metrics += fmt.Sprintf(metric, "soon", "1.38")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte("#!/bin/sh\ncase $* in */metrics) echo \"$METRICS\" ;; esac\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", upgradeCheckScript, "sh", "https://server")
	cmd.Env = []string{"PATH=" + dir + ":/usr/bin:/bin", "METRICS=" + metrics}
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	got := upgradeObstacles(&model.Cluster{UpgradeCheck: &model.RunningUpgradeCheck{Version: "v1.38.0"}}, string(out))
	if got == nil || !strings.Contains(got.Message, "soon/v1beta1") {
		t.Errorf("got error %v, want one for the API that v1.38 removes", got)
	}
}
