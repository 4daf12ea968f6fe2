package kit

import (
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

func TestStepTitle(t *testing.T) {
	for operation, want := range map[string]string{
		"CREATE_MY_KIND_CLUSTER_SETUP_MASTER":  "Start the control plane",
		"CREATE_MESOS_CLUSTER_SETUP_ZOOKEEPER": "Start zookeeper",
		"RESIZE_VALKEY_CLUSTER_REMOVE_NODES":   "Drain and remove the nodes",
		"CREATE_VM":                            "Create VM",
		"":                                     "",
	} {
		if got := stepTitle(types.Entity{}, operation); got != want {
			t.Errorf("%s: got %q, want %q", operation, got, want)
		}
	}
}
