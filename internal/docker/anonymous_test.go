package docker

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

var anonymous = strings.Repeat("a", 64)

// madeUp lets the Engine report a volume at /data in each container.
func (w *world) madeUp(names ...string) {
	var mounts []string
	for _, name := range names {
		mounts = append(mounts, fmt.Sprintf(`{"Type":"volume","Name":%q,"Destination":"/data"}`, name))
	}
	w.override("GET /containers/{id}/json", func(out http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(out, `{"State":{"Running":false},"Mounts":[%s]}`, strings.Join(mounts, ","))
	})
}

func (w *world) checkDisks(want int) []*model.Disk {
	w.t.Helper()
	all := inProject(w.Store, store.Disks, w.Project)
	if len(all) != want {
		w.t.Fatalf("got %d disks, want %d", len(all), want)
	}
	return all
}

// successor is the request with which Compose replaces a container.
var successor = `{"Image":"app","Labels":{"com.docker.compose.project":"shop"},
	"HostConfig":{"Mounts":[{"Type":"volume","Source":"` + anonymous + `","Target":"/data"}]}}`

func TestAnonymousVolumeOutlivesItsContainer(t *testing.T) {
	w := newWorld(t)
	w.madeUp(anonymous)
	w.create("old", "")
	w.expect("POST /containers/old/start", "", http.StatusOK, "")
	w.expect("POST /volumes/prune", "", http.StatusOK, `"VolumesDeleted":[]`)

	w.expect("POST /containers/create?name=new", successor, http.StatusCreated, `"Warnings":null`)
	w.expect("DELETE /containers/old?v=1", "", http.StatusNoContent, "")
	w.expect("POST /containers/new/start", "", http.StatusOK, "")
	if got, want := w.checkDisks(1)[0].VMs, named(w.Store, containers, w.Project, "new").MachineID; !slices.Equal(got, []string{want}) {
		t.Errorf("got the disk in %v, want it in %s", got, want)
	}

	w.expect("DELETE /containers/new?v=1", "", http.StatusNoContent, "")
	w.checkDisks(0)
	w.awaitNothing()
}

func TestAnonymousVolumeGoesOnlyOnRequest(t *testing.T) {
	w := newWorld(t)
	w.madeUp(anonymous)
	w.create("brief", `"AutoRemove":true`)
	w.checkDisks(0)

	w.create("first", "")
	w.expect("DELETE /containers/first", "", http.StatusNoContent, "")
	w.create("reader", `"Binds":["`+anonymous+`:/data"]`)
	w.expect("DELETE /containers/reader?v=1", "", http.StatusNoContent, "")
	w.checkDisks(1)

	w.expect("POST /volumes/prune", "", http.StatusOK, anonymous)
	w.checkDisks(0)
}

func TestComposeCannotDestroyAVolumeWithoutADisk(t *testing.T) {
	w := newWorld(t)
	var names []string
	for i := range model.MaxNodeVolumes {
		names = append(names, fmt.Sprintf("%064x", i))
	}
	w.madeUp(append(names, anonymous)...)

	w.expect("POST /containers/create?name=old", `{"Image":"app"}`, http.StatusCreated, "will be lost with its container")
	w.expect("POST /containers/create?name=new", successor, http.StatusConflict, "--renew-anon-volumes")
	w.expect("POST /containers/old/start", "", http.StatusOK, "")
}
