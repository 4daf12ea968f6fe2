package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/model"
)

func TestMergeNeverRedirectsAnotherClustersContext(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	first, second := filepath.Join(c.home, "first"), filepath.Join(c.home, "second")
	merge := func(id string) (context string) {
		t.Helper()
		c.mustRun("", "cluster", "kubeconfig", id, "--merge")
		file, _, _ := strings.Cut(c.env["KUBECONFIG"], ":")
		merged, err := clustercmd.ReadKubeconfig(file)
		if err != nil {
			t.Fatal(err)
		}
		if d, _ := merged.Destination(merged.Current()); len(d.PluginArgs) != 4 || d.PluginArgs[3] != id {
			t.Fatalf("got a current context with %q, want one for cluster %s", d.PluginArgs, id)
		}
		return merged.Current()
	}
	c.env["KUBECONFIG"] = first
	plain := merge(clusterID)
	server.clusters.put(model.Cluster{Meta: meta(goneID, "demo"), Type: model.Kubernetes, State: model.ClusterReady, ProjectID: projectID})
	other := merge(goneID)
	if again := merge(goneID); other == plain || again != other || merge(clusterID) != plain {
		t.Errorf("got contexts %s, %s and then %s, want a lasting name for each cluster", plain, other, again)
	}

	c.env["KUBECONFIG"] = second + ":" + first
	if got := merge(goneID); got != other {
		t.Errorf("got context %s, want %s, which hides none in the next file", got, other)
	}

	// The first cluster stands for one that was deleted and created again.
	content, err := os.ReadFile(first)
	if err != nil {
		t.Fatal(err)
	}
	c.env["KUBECONFIG"] = writeFile(t, first, strings.ReplaceAll(string(content), clusterID, masterID))
	if got := merge(clusterID); got != plain {
		t.Errorf("got context %s, want %s, whose cluster no longer exists", got, plain)
	}
}
