package kubernetes

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/programs"
	"github.com/pleiad/pleiad/internal/model"
)

// Service implements kind.Serviceable. It adds the logs of the static pods, which kubectl cannot read
// while the control plane is down.
func (Kind) Service(v kind.View) map[string]kind.NodeService {
	files := map[string]string{}
	for _, pod := range staticPods(v.Cluster) {
		files[pod.Name] = pod.Logs
	}

	all := lifecycle.Service(newCluster(&v))
	for _, n := range v.Nodes {
		if service, known := all[n.VM.ID]; known && n.VM.Pool == "" {
			service.LogFiles = files
			all[n.VM.ID] = service
		}
	}
	return all
}

// staticPods returns the programs that the kubelet of a control plane node runs.
func staticPods(c *model.Cluster) (pods []programs.Program) {
	names := []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"}
	if c.Service.Count > 0 || c.ProviderID != "" {
		names = names[1:]
	}

	for _, name := range names {
		logs := "/var/log/pods/kube-system_" + name + "-*/" + name + "/*.log"
		pods = append(pods, programs.Program{Name: name, Logs: logs, KeepsData: name == "etcd"})
	}
	return pods
}

func (s software) Programs(n *node) []programs.Program {
	all := []programs.Program{{Name: "containerd"}, {Name: "kubelet"}}
	switch n.Spec.Role {
	case RoleEtcd:
		return []programs.Program{{Name: "etcd", KeepsData: true}}
	case RoleMaster:
		return slices.Concat(all, staticPods(s.view.Cluster), []programs.Program{{Name: addressProgram}})
	}
	return all
}
