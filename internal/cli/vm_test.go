package cli

import (
	"encoding/json"
	"testing"
)

// TestVMSpecs checks the requests that the commands for VMs and disks send.
func TestVMSpecs(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"vm", "create", "-n", "box", "-f", "small", "-i", imageID, "-d", "root ssd boot=true, scratch hdd 5", "-e", "A:b:c", "-a", "disk:1,host:unix:/run/lxd.socket", "--anti-affinities", "vm:2", "-w", "nodes", "--tags", "x,y"},
			`{"name":"box","flavor":"small","sourceImageId":"` + imageID + `","attachedDisks":[{"name":"root","kind":"ephemeral-disk","flavor":"ssd","bootDisk":true},` +
				`{"name":"scratch","kind":"ephemeral-disk","flavor":"hdd","capacityGb":5,"bootDisk":false}],"tags":["x","y"],"environment":{"A":"b:c"},` +
				`"affinities":[{"kind":"disk","id":"1"},{"kind":"host","id":"unix:/run/lxd.socket"}],"subnets":["` + subnetID + `"],"antiAffinities":[{"kind":"vm","id":"2"}]}`},
		{[]string{"vm", "create", "-n", "box", "-f", "small", "-i", "kubernetes-v1.37.1", "-b", "ssd"},
			`{"name":"box","flavor":"small","sourceImageId":"` + imageID + `","attachedDisks":[{"name":"boot-disk","kind":"ephemeral-disk","flavor":"ssd","bootDisk":true}]}`},
		{[]string{"vm", "attach-disk", workerID, "-d", "data", "--path", "/data"}, `{"diskId":"` + diskID + `","arguments":{"path":"/data"}}`},
		{[]string{"vm", "create-image", workerID, "-n", "golden"}, `{"name":"golden","replicationType":"EAGER"}`},
		{[]string{"vm", "set-metadata", workerID, "-m", "a:b"}, `{"metadata":{"a":"b"}}`},
		{[]string{"disk", "resize", "data", "-c", "30"}, `{"capacityGb":30}`},
		{[]string{"disk", "snapshot", "data", "-n", "monday"}, `{"name":"monday","snapshot":true}`},
		{[]string{"disk", "clone", "data", "-n", "test", "-c", "30"}, `{"name":"test","capacityGb":30}`},
		{[]string{"disk", "assign", "data", "--cluster", clusterID}, `{"clusterId":"` + clusterID + `"}`},
		{[]string{"disk", "unassign", "data"}, `{}`},
		{[]string{"disk", "create", "-n", "more", "-f", "ssd", "-c", "10", "-a", "vm:1", "-s", "fast"},
			`{"name":"more","kind":"persistent-disk","flavor":"ssd","capacityGb":10,"tags":["fast"],"affinities":[{"kind":"vm","id":"1"}]}`},
	} {
		if _, stderr, code := c.run("", append([]string{"-n"}, tt.args...)...); code != 0 {
			t.Errorf("%v: got exit %d, want 0: %s", tt.args, code, stderr)
		}
		got, err := json.Marshal(lastRequest[any](t, server.requests))
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != tt.want {
			t.Errorf("%v: got request\n%s\nwant\n%s", tt.args, got, tt.want)
		}
	}
}
