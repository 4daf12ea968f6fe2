package kinds

import (
	"io/fs"
	"os"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Mesos' ZooKeeper is tested through examples/zookeeper, which needs no package of Mesos.
func TestZooKeeperExampleMatchesMesos(t *testing.T) {
	example, mesos := os.DirFS("../examples/zookeeper"), Folder("mesos")

	for _, pattern := range []string{"scripts/zookeeper*", "templates/zookeeper*", "files/etc/systemd/system/zookeeper*", "files/usr/local/bin/zk"} {
		names, err := fs.Glob(mesos, pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("got %q and %v for %s, want some files", names, err, pattern)
		}
		for _, name := range names {
			if mustRead(t, example, name) != mustRead(t, mesos, name) {
				t.Errorf("%s differs between kinds/mesos and examples/zookeeper", name)
			}
		}
	}

	if got, want := zooKeeperRole(t, example), zooKeeperRole(t, mesos); !reflect.DeepEqual(got, want) {
		t.Errorf("got the role\n%v\nin the example, want\n%v", got, want)
	}
}

// zooKeeperRole returns the keys of the role that do not depend on its place in a cluster.
func zooKeeperRole(t *testing.T, folder fs.FS) map[string]any {
	t.Helper()
	var kind struct{ Roles []map[string]any }
	if err := yaml.NewDecoder(strings.NewReader(mustRead(t, folder, "kind.yaml"))).Decode(&kind); err != nil {
		t.Fatal(err)
	}
	for _, role := range kind.Roles {
		if role["name"] == "zookeeper" {
			delete(role, "description")
			delete(role, "group")
			delete(role, "ports")
			return role
		}
	}
	t.Fatal("got no role zookeeper, want one")
	return nil
}

func mustRead(t *testing.T, folder fs.FS, name string) string {
	t.Helper()
	text, err := readText(folder, name)
	if err != nil {
		t.Fatal(err)
	}
	return text
}
