package docker

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

func TestAContainerHoldsQuotaWhileItExists(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"one", "two", "three"} {
		w.create(name, "")
	}
	w.Audit()
	w.expect("POST /containers/create", `{"Image":"app"}`, http.StatusForbidden, "quota exceeded: vm.memory")
	w.expect("POST /images/create?fromImage=app", "", http.StatusForbidden, "needs a machine for a moment: quota exceeded")
	w.expect("DELETE /containers/one", "", http.StatusNoContent, "")
	w.create("one", "")
}

func TestRefusalsLeaveNoMachine(t *testing.T) {
	w := newWorld(t)
	w.expect("POST /images/create?fromImage=large", "", http.StatusOK, `"error":"quota exceeded: the project's images`)
	w.expect("POST /containers/create", `{"Image":"large"}`, http.StatusNotFound, "No such image: large:latest")
	w.expect("POST /containers/create", `{"Image":"app","HostConfig":{"Mounts":[{"Type":"volume","Source":"data",
		"VolumeOptions":{"DriverConfig":{"Options":{"flavor":"none"}}}}]}}`, http.StatusBadRequest, "none")
	w.override("POST /containers/create", func(out http.ResponseWriter, _ *http.Request) {
		http.Error(out, `{"message":"no command specified"}`, http.StatusBadRequest)
	})
	w.expect("POST /containers/create", `{"Image":"app"}`, http.StatusBadRequest, "no command specified")
	if left := inProject(w.Store, store.VMs, w.Project); len(left) > 0 {
		t.Errorf("got %d VMs after the answers, want none", len(left))
	}
	w.awaitNothing()
}

func TestOneOfTwoCreationsGetsTheName(t *testing.T) {
	w := newWorld(t)
	statuses := make([]int, 2)
	var both sync.WaitGroup
	for i := range statuses {
		both.Go(func() { statuses[i] = w.send(t.Context(), "POST /containers/create?name=web", `{"Image":"app"}`).Code })
	}
	both.Wait()
	slices.Sort(statuses)
	if vms := inProject(w.Store, store.VMs, w.Project); !slices.Equal(statuses, []int{http.StatusCreated, http.StatusConflict}) || len(vms) != 1 {
		t.Errorf("got the statuses %v and %d VMs, want 201, 409 and one VM", statuses, len(vms))
	}
}

func TestAClientThatGivesUpLeavesNoMachine(t *testing.T) {
	w := newWorld(t)
	ctx, giveUp := context.WithCancel(t.Context())
	w.override("POST /images/load", func(http.ResponseWriter, *http.Request) { giveUp() })
	w.send(ctx, "POST /containers/create", `{"Image":"app"}`)
	w.awaitNothing()
}

// A server that dies during a creation leaves a record without an id.
func TestAnAbandonedMachineIsDeleted(t *testing.T) {
	w := newWorld(t)
	kept, abandoned := w.create("kept", ""), w.create("abandoned", "")
	w.Stop()
	w.Update(func(tx *store.Tx) error {
		c, err := containers.Get(tx, abandoned.ID)
		if err != nil {
			return err
		}
		c.ID, c.HeldUntil = "", w.Now()-1
		return containers.Put(tx, c)
	})
	w.start()
	controltest.Await(w.World, store.VMs, "one machine to be left", func() bool {
		left := inProject(w.Store, store.VMs, w.Project)
		return len(left) == 1 && left[0].ID == kept.ID
	})
	w.create("abandoned", "")
}

func TestAMachineThatDoesNotAnswer(t *testing.T) {
	w := newWorld(t)
	w.create("web", "")
	w.silent.Store(true)
	w.engines.CloseIdleConnections()
	w.expect("GET /containers/json", "", http.StatusOK, `"Status":"Unknown (VM web does not answer)"`)
	w.expect("DELETE /containers/web", "", http.StatusServiceUnavailable, "docker rm --force")
	w.expect("DELETE /containers/web?force=1", "", http.StatusNoContent, "")
	w.awaitNothing()
}

func TestUsersCanStopAndDeleteAMachine(t *testing.T) {
	w := newWorld(t)
	v := w.create("web", "")
	w.Done(w.server.VMs.StopVM(t.Context(), v.ID))
	w.expect("POST /containers/web/start", "", http.StatusConflict, "pleiad vm start web")
	_, err := w.server.VMs.ImageOfVM(t.Context(), v.ID, model.ImageCreateSpec{Name: "copy", ReplicationType: "EAGER"})
	if got := controltest.Refused(t, err, model.CodeInvalidOperation); !strings.Contains(got.Message, "keys") {
		t.Errorf("got %v, want the node's keys as the reason", got)
	}
	w.Done(w.server.VMs.DeleteVM(t.Context(), v.ID))
	w.awaitNothing()
}

func TestEvacuationNamesAMachine(t *testing.T) {
	w := newWorld(t)
	v := w.create("web", "")
	task, err := w.server.Hosts.EnterMaintenance(t.Context(), v.HostID)
	controltest.Await(w.World, store.VMs, "the VM to say why it stays", func() bool {
		now, _ := store.VMs.Get(w.Store, v.ID)
		return err != nil || strings.Contains(model.ConditionOf(now.Conditions, model.ConditionMoved).Message, "remove the container")
	})
	w.expect("DELETE /containers/web", "", http.StatusNoContent, "")
	w.Done(task, err)
}

func TestOnlySparesForContainersAreTaken(t *testing.T) {
	w := newWorld(t)
	spares := map[string]string{}
	for _, role := range []string{"worker", "Container"} {
		template := model.ClusterCreateSpec{Name: role, Type: "SWARM"}
		pool := w.Done(w.server.WarmPools.CreateWarmPool(t.Context(), model.WarmPoolCreateSpec{ClusterCreateSpec: template, SpareRole: role, Size: 1}))
		controltest.Await(w.World, store.VMs, "a spare", func() bool {
			all := inProject(w.Store, store.VMs, pool)
			return len(all) == 1 && all[0].IsReadySpare()
		})
		spares[role] = inProject(w.Store, store.VMs, pool)[0].ID
	}
	first, second := w.create("first", ""), w.create("second", "")
	if first.ID != spares["Container"] || second.ID == spares["worker"] {
		t.Errorf("got the machines %s and %s from the spares %v, want the one for containers and a new one", first.ID, second.ID, spares)
	}
	w.Audit()
}

func TestAVolumeMovesToTheContainerThatStarts(t *testing.T) {
	w := newWorld(t)
	const mounts = `"Binds":["data:/data"]`
	first, second := w.create("first", mounts), w.create("second", mounts+`,"AutoRemove":true`)
	checkHolder := func(want *model.VM) {
		t.Helper()
		if all := inProject(w.Store, store.Disks, w.Project); len(all) != 1 || !slices.Equal(all[0].VMs, []string{want.ID}) {
			t.Fatalf("got the disks %+v, want one in %s", all, want.Name)
		}
	}
	if first.HostID != second.HostID {
		t.Errorf("got the hosts %s and %s, want the disk's for both", first.Host, second.Host)
	}
	for _, v := range []*model.VM{first, second, first} {
		w.expect("POST /containers/"+v.Name+"/start", "", http.StatusOK, "")
		checkHolder(v)
	}
	w.override("GET /containers/{id}/json", func(out http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(out, `{"State":{"Running":true}}`)
	})
	w.expect("POST /containers/second/start", "", http.StatusConflict, "in use by container first")
	checkHolder(first)
	w.expect("GET /containers/second/json", "", http.StatusNotFound, "No such container") // its client waits for that
	w.expect("POST /volumes/prune?filters="+url.QueryEscape(`{"all":["true"]}`), "", http.StatusOK, `"VolumesDeleted":[]`)
	w.expect("DELETE /containers/first", "", http.StatusNoContent, "")
	w.expect("POST /volumes/prune", "", http.StatusOK, `"VolumesDeleted":[]`)
	w.expect("POST /v1.41/volumes/prune", "", http.StatusOK, `"VolumesDeleted":["data"]`)
}

func TestPlansFollowTheMembersOfANetwork(t *testing.T) {
	w := newWorld(t)
	w.expect("POST /networks/create", `{"Name":"shop"}`, http.StatusCreated, "")
	web, db := w.create("web", `"NetworkMode":"shop"`), w.create("db", "")
	awaitKnown := func(want bool) {
		t.Helper()
		controltest.Await(w.World, nodes.Plans, fmt.Sprint("web to know the address of db: ", want), func() bool {
			p, _ := nodes.Plans.Get(w.Store, web.ID)
			files := p.Steps[len(p.Steps)-2].Files
			return slices.ContainsFunc(files, func(f plan.File) bool { return bytes.Contains(f.Content, []byte(db.Networks[0].IPAddress+" ")) }) == want
		})
	}
	w.expect("POST /networks/shop/connect", `{"Container":"db"}`, http.StatusOK, "")
	awaitKnown(true)
	w.expect("DELETE /networks/shop", "", http.StatusForbidden, "active endpoints")
	w.expect("DELETE /containers/db", "", http.StatusNoContent, "")
	awaitKnown(false)

	w.expect("DELETE /containers/web", "", http.StatusNoContent, "")
	w.Done(w.server.Tenancy.DeleteProject(t.Context(), w.Project))
	controltest.Await(w.World, networks, "the project's network to be gone", func() bool { return len(inProject(w.Store, networks, w.Project)) == 0 })
}

// The container may have ended by itself just before.
func TestStopWaitsForAContainerThatRemovesItself(t *testing.T) {
	w := newWorld(t)
	w.create("brief", `"AutoRemove":true`)
	w.override("POST /containers/{id}/stop", func(out http.ResponseWriter, _ *http.Request) { out.WriteHeader(http.StatusNotModified) })
	for _, tt := range []struct {
		status string
		left   int
	}{{"created", 1}, {"removing", 0}} {
		w.override("GET /containers/{id}/json", func(out http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(out, `{"State":{"Status":"`+tt.status+`"}}`)
		})
		w.expect("POST /containers/brief/stop", "", http.StatusNotModified, "")
		if got := len(inProject(w.Store, store.VMs, w.Project)); got != tt.left {
			t.Errorf("with a container that is %s: got %d machines, want %d", tt.status, got, tt.left)
		}
	}
}

// The fake Engine knows no container whose terminal it could resize.
func TestResizeAfterARemoval(t *testing.T) {
	w := newWorld(t)
	w.create("brief", `"AutoRemove":true`)
	w.create("lasting", "")
	w.expect("POST /containers/brief/resize?h=30&w=100", "", http.StatusOK, "")
	w.expect("POST /containers/lasting/resize?h=30&w=100", "", http.StatusNotFound, "")
}

func TestImageNames(t *testing.T) {
	w := newWorld(t)
	w.create("web", "")
	w.expect("POST /images/app/tag?repo=example.com/team/app&tag=2", "", http.StatusCreated, "")
	w.expect("POST /images/app/tag?repo=App", "", http.StatusBadRequest, "invalid reference format")
	w.expect("GET /images/json?filters="+url.QueryEscape(`{"reference":{"example.com/*/app":true}}`), "", http.StatusOK, `"RepoTags":["example.com/team/app:2"]`)
	w.expect("DELETE /images/111111", "", http.StatusConflict, "several tags")
	w.expect("DELETE /images/example.com/team/app:2", "", http.StatusOK, `[{"Untagged":"example.com/team/app:2"}]`)
	w.expect("DELETE /images/app", "", http.StatusConflict, "used by container web")
	w.expect("DELETE /containers/web", "", http.StatusNoContent, "")
	w.expect("POST /images/prune", "", http.StatusOK, `"ImagesDeleted":null`)
	w.expect("POST /images/prune?filters="+url.QueryEscape(`{"dangling":["false"]}`), "", http.StatusOK, imageID)
}

// A user can be root in a machine.
func TestAMachineSpeaksOnlyForItsContainer(t *testing.T) {
	w := newWorld(t)
	w.create("web", "")
	w.override("GET /containers/json", func(out http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(out, `[{"Id":"other","Names":["/db"]}]`)
	})
	w.expect("GET /containers/json", "", http.StatusOK, "[]")
	w.override("GET /containers/{id}/json", func(out http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(out, `{"Name":"`+strings.Repeat("x", maxAnswer)+`"}`)
	})
	w.expect("GET /containers/web/json", "", http.StatusServiceUnavailable, "does not answer")
}
