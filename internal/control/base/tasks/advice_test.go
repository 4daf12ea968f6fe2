package tasks

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestOnlyATaskIsWorthWaitingFor(t *testing.T) {
	for want, cl := range map[string]model.Cluster{
		"task monitor 7":      {State: model.ClusterCreating, TaskID: "7"},
		"create it again":     {State: model.ClusterRecoverableError},
		"cluster resume":      {State: model.ClusterRecoverableError, Endpoint: "https://demo"},
		"will not work again": {State: model.ClusterPendingDelete, TaskID: "8"},
	} {
		if got := UntilReady(&cl); !strings.Contains(got, want) || strings.Contains(got, "wait") != (cl.TaskID == "7") {
			t.Errorf("%s: got %q, want %q", cl.State, got, want)
		}
	}
}
