package kubernetes

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// changing checks the decisions while nodes are replaced by nodes of another image: no node
// may be told to run a version that its image does not have, and no worker may be newer
// than the control plane.
type changing struct {
	Kind
	t *testing.T
}

func (k changing) Decide(v kind.View) kind.Decision {
	d := k.Kind.Decide(v)
	for i := range v.Nodes {
		n := &v.Nodes[i]
		p, told := d.Apply[n.VM.ID]
		if !told {
			continue
		}
		current := n.VM.SourceImageID == v.Cluster.ImageID
		for _, s := range p.Steps {
			for _, f := range s.Files {
				if f.Path == initConfigFile && !strings.Contains(string(f.Content), `"kubernetesVersion": "`+n.Image.Version+`"`) {
					k.t.Errorf("%s has an image of %s, but is told to run another version", n.VM.Name, n.Image.Version)
				}
			}
			if s.ID == uploadStep().ID && !current {
				k.t.Errorf("%s would change the cluster's configuration back to %s", n.VM.Name, n.Image.Version)
			}
		}
		if n.Plan == nil && nodestate.HasStep(p, stepEtcd) && current != nodestate.HasStep(p, uploadStep().ID) {
			k.t.Errorf("%s joins etcd with the configuration of another version", n.VM.Name)
		}
	}
	for _, n := range v.Nodes {
		if n.VM.Role == RoleWorker && n.VM.SourceImageID == v.Cluster.ImageID && n.Image.Version != "v9.8.7" {
			for _, other := range v.Nodes {
				if other.VM.Role == RoleMaster && other.Image.Version == "v9.8.7" {
					k.t.Errorf("%s has %s before %s", n.VM.Name, n.Image.Version, other.VM.Name)
				}
			}
		}
	}
	return d
}

func TestChangeImage(t *testing.T) {
	for _, masters := range []int{1, 3} {
		w := settledWith(t, masters, 2)
		w.Kind = changing{t: t}
		w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterReady, ""
		w.ChangeImage("v9.9.0")
		if err := w.RunAll(); err != nil {
			t.Fatal(err)
		}
		if w.Decide(); !w.Last.Ready {
			t.Errorf("with %d masters: the cluster is not ready after the change: %v", masters, w.Describe(w.Last))
		}
		for _, n := range w.View.Nodes {
			if n.Image.Version != "v9.9.0" {
				t.Errorf("%s has %s, want v9.9.0", n.VM.Name, n.Image.Version)
			}
		}
	}
}

func TestValidateChange(t *testing.T) {
	from := testImage()
	from.Version = "v1.36.3"
	for _, tt := range []struct {
		to, proxy string
		code      model.Code
		says      string
	}{
		{to: "v1.36.3"}, {to: "v1.36.9"}, {to: "v1.36.1"}, {to: "v1.37.0"},
		{to: "v1.38.0", code: model.CodeInvalidEntity, says: "one minor version at a time"},
		{to: "v2.36.0", code: model.CodeInvalidEntity, says: "one minor version at a time"},
		{to: "v1.35.9", code: model.CodeInvalidEntity, says: "to v1.35.9, which may not support"},
		{to: "1.37", code: model.CodeInvalidEntity, says: "cannot be changed"},
		{to: "v1.37.0", proxy: "pleiad.local/kube-proxy:v1.37.0", code: model.CodeInvalidImageState, says: "cannot run in one cluster"},
	} {
		to := testImage()
		to.Version, to.ContainerImages = tt.to, maps.Clone(to.ContainerImages)
		if tt.proxy != "" {
			to.ContainerImages["kube-proxy"] = tt.proxy
		}
		err := Kind{}.ValidateChange(&model.Cluster{}, from, to)
		if tt.code == "" && err == nil {
			continue
		}
		if tt.code == "" || !errors.Is(err, model.ErrorOf(tt.code)) || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("to %s: got %v, want %s with %q", tt.to, err, tt.code, tt.says)
		}
	}
}

// A kubelet must not be newer than its API server, and an old node may hold the API's address.
func TestNewMasterUsesItsOwnAPIServer(t *testing.T) {
	w := settledWith(t, 3, 0)
	server := func(name string) string { return string(files(t, w.Node(name))[kubeletConf].Content) }
	if got := server("demo-master-1"); !strings.Contains(got, "https://100.64.10.9:6443") {
		t.Errorf("got %s before the upgrade, want the floating address", got)
	}
	w.ChangeImage("v9.9.0")
	if err := w.RunAll(); err != nil {
		t.Fatal(err)
	}
	if got, want := server("demo-master-3"), endpointURL(w.Node("demo-master-3").Address()); !strings.Contains(got, want) {
		t.Errorf("got %s after the upgrade, want %s", got, want)
	}
}
