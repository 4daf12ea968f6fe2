package undo

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// The second request finds no data disks, because the first has already released them.
func TestRepeatedDeletionStillKeepsTheCluster(t *testing.T) {
	off := Policy{model.Undo{Since: 1, Until: 1}}

	for _, o := range []model.ClusterDeleteOptions{{}, {Volumes: true, ByOthers: true}} {
		cl := &model.Cluster{Endpoint: "tcp://db"}
		cl.Undo = off.ForCluster(cl, o, true)

		if again := off.ForCluster(cl, o, false); !again.IsSet() || again.Until != cl.Undo.Until {
			t.Errorf("%+v: got %+v, want %+v", o, again, cl.Undo)
		}
	}
}
