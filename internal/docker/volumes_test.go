package docker

import (
	"net/http"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestRemovedVolumeComesBackAsAVolume(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.Done(w.server.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{UndoDays: new(7)}))
	create := func(label string) string {
		w.expect("POST /volumes/create", `{"Name":"shop_data","Labels":{"life":"`+label+`"}}`, http.StatusCreated, label)
		return named(w.Store, volumes, w.Project, "shop_data").DiskID
	}
	restore := func(id, as, volume string) {
		w.Done(w.server.Deleted.Restore(ctx, id, model.DeletedRestoreSpec{Name: as}))
		controltest.Await(w.World, volumes, "the volume "+volume, func() bool {
			v := named(w.Store, volumes, w.Project, volume)
			return v != nil && v.DiskID != id
		})
	}

	first := create("first")
	w.expect("DELETE /volumes/shop_data", "", http.StatusNoContent, "")
	w.expect("GET /volumes", "", http.StatusOK, `"Volumes":[]`)
	restore(first, "", "shop_data")
	w.expect("GET /volumes/shop_data", "", http.StatusOK, "first")

	// As after "compose down -v" and "compose up", another volume has the name.
	first = named(w.Store, volumes, w.Project, "shop_data").DiskID
	w.expect("DELETE /volumes/shop_data", "", http.StatusNoContent, "")
	second := create("second")
	restore(first, "old", "old")
	w.expect("GET /volumes/old", "", http.StatusOK, "first")

	w.expect("DELETE /volumes/shop_data", "", http.StatusNoContent, "")
	w.Done(w.server.Deleted.Purge(ctx, second))
	controltest.Await(w.World, volumes, "one record", func() bool { return len(inProject(w.Store, volumes, w.Project)) == 1 })
}
