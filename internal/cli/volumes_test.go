package cli

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestVolumesOfCluster(t *testing.T) {
	server := newTestServer(t)
	server.disks.put(model.Disk{Meta: meta(goneID, "pvc-1"), CapacityGB: 5, ProjectID: projectID, ClusterID: clusterID, Claim: "demo/shop/db"})
	c := loggedIn(t, server)
	if got := c.mustRun("", "disk", "list"); !strings.Contains(got, "demo/shop/db") {
		t.Errorf("got %q, want the claim in the list", got)
	}
	for _, tc := range []struct{ flags, answers, want string }{
		{"", "y\ny\n", "delete the volumes"},
		{"", "y\nn\n", "keep the volumes"},
		{"--yes", "y\n", "keep the volumes"},
		{"--non-interactive", "y\n", "keep the volumes"},
		{"--keep-volumes", "y\ny\n", "keep the volumes"},
		{"--yes --delete-volumes", "", "delete the volumes"},
	} {
		server.requests.record("keep the volumes")
		c.mustRun(tc.answers, strings.Fields("cluster delete "+clusterID+" "+tc.flags)...)
		if got := lastRequest[string](t, server.requests); got != tc.want {
			t.Errorf("with %q and the answers %q: got %q, want %q", tc.flags, tc.answers, got, tc.want)
		}
	}
}

func TestClaimNamesTheCurrentVolume(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	for _, d := range []model.Disk{
		{Meta: meta(goneID, "pvc-old")},
		{Meta: meta("00000000-0000-4000-8000-0000000000f2", "pvc-new"), ClusterID: clusterID, ClusterName: "owner"},
	} {
		d.ProjectID, d.Claim = projectID, "demo/shop/db"
		server.disks.put(d)
		if got := c.mustRun("", "disk", "show", d.Claim); !strings.Contains(got, d.Name) || !strings.Contains(got, d.ClusterName) {
			t.Errorf("got %q, want disk %s with the cluster %q", got, d.Name, d.ClusterName)
		}
	}
}
