package api

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

func (f fakeTenants) SetAddressLimit(_ context.Context, id string, spec model.AddressLimitSpec) (*model.Task, error) {
	return f.record("SetAddressLimit " + id + " " + spec.Limit)
}

func (f fakeTenants) TenantAddresses(context.Context, string) ([]model.AddressUse, error) {
	return []model.AddressUse{{SubnetID: "subnet", SubnetName: "nodes", Used: 1}}, nil
}

// newMembers returns a society whose project has the contributors team-creator and team-other through
// groups, and a cluster that team-creator has created.
func newMembers(state model.ClusterState) *society {
	s := &society{ops: &calls{watch: completedTask}}
	c := newConfig(context.Background(), s.ops, &fakeNodes{}, io.Discard)
	c.Logger, c.Authenticator, c.Audit = nil, namedTokens{fakeTokens{s.ops}}, s
	itemsOf(c, projects)[0].SecurityGroups = []model.SecurityGroup{{Name: `corp\team-creator`}, {Name: `corp\team-other`}}
	itemsOf(c, projects)[0].RoleBindings = []model.RoleBinding{policy.Bind("team-viewer", model.RoleViewer)}
	cl := itemsOf(c, clusters)[0]
	cl.Creator, cl.State = "team-creator", state
	add(&c, disks, "volume", model.Disk{ProjectID: "project", ClusterID: "cluster"})
	add(&c, disks, "left", model.Disk{ProjectID: "project", Protected: true, FormerOwners: []string{`corp\team-creator`, "team-viewer"}})
	s.handler = unlimited(c)
	return s
}

func TestCreatorGetsTheCredentialOfAnOwner(t *testing.T) {
	s := newMembers(model.ClusterReady)
	for caller, want := range map[string]string{"team-creator": "as owner", "team-other": "as contributor"} {
		if status, text := s.send(caller, "POST /v1/clusters/cluster/credentials", ""); len(s.audit) != 1 || !strings.Contains(s.audit[0].Detail, want) {
			t.Errorf("%s: got %d %s and entries %+v, want a credential %s", caller, status, text, s.audit, want)
		}
	}
}

func TestProtectionStartsWithTheClustersDeletion(t *testing.T) {
	s := newMembers(model.ClusterPendingDelete)
	for _, disk := range []string{"volume", "left"} {
		for caller, want := range map[string]int{"team-creator": http.StatusCreated, "team-other": http.StatusForbidden} {
			if got, text := s.send(caller, "POST /v1/vms/vm/attach_disk", `{"diskId":"`+disk+`"}`); got != want {
				t.Errorf("%s attaches %s: got %d %s, want %d", caller, disk, got, text, want)
			}
		}
	}
	if got, text := s.send("team-viewer", "DELETE /v1/disks/left", ""); got != http.StatusForbidden {
		t.Errorf("a former owner who no longer contributes: got %d %s, want 403", got, text)
	}
}
