package kubernetes

import (
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/model"
)

// Describe implements kind.Describer. The kind is no kind.Connector, because its tokens last only
// minutes: the command line writes a kubeconfig that renews them.
func (Kind) Describe() model.ClusterKind {
	return model.ClusterKind{
		Type: model.Kubernetes, Title: "Kubernetes", Description: "Upstream Kubernetes, with add-ons, autoscaling and backups.",
		Roles: []model.NodeRole{
			{Name: RoleMaster, Group: model.GroupControlPlane, Counts: []int{1, 2, 3, 4, 5}, DefaultCount: 1,
				Description: "Serves the API. An even number needs etcd on other nodes."},
			{Name: RoleEtcd, Group: model.GroupService, Counts: []int{0, 1, 3, 5},
				Description: "Keeps the cluster's state. Without such nodes, the masters do."},
			{Name: RoleWorker, Group: model.GroupWorkers, DefaultCount: 1, Description: "Runs pods."},
		},
		Settings: kubesettings.All(), PoolSettings: kubesettings.PerPool(), OwnSettings: []string{kubesettings.APINames, kubesettings.Endpoint},
		Features: []model.KindFeature{
			model.FeatureAddOns, model.FeatureAdvancedSettings, model.FeatureAutoscaling, model.FeatureBackups, model.FeatureConverged, model.FeatureHardening,
			model.FeatureKubeconfig, model.FeatureLabels, model.FeaturePodCIDR, model.FeatureRegistryPasswords, model.FeatureServiceCIDR,
			model.FeatureSharedService, model.FeatureWorkloads,
		},
		Example: "kubectl get nodes",
	}
}
