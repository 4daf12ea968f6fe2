package kubernetes

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
)

// Service implements kind.Serviceable. It adds the logs of the static pods, which kubectl cannot read
// while the control plane is down.
func (Kind) Service(v kind.View) map[string]kind.NodeService {
	programs := []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler"}
	if v.Cluster.Service.Count == 0 && v.Cluster.ProviderID == "" {
		programs = append(programs, "etcd")
	}
	files := map[string]string{}
	for _, program := range programs {
		files[program] = "/var/log/pods/kube-system_" + program + "-*/" + program + "/*.log"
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
