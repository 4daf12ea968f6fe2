package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Workloads is the service that asks a cluster, or its monitoring store, with a user's credential.
type Workloads interface {
	CheckOffered(*model.Cluster) error
	Overview(ctx context.Context, clusterID string, as model.ClusterCredential) (model.WorkloadOverview, error)
	PodLog(ctx context.Context, clusterID string, as model.ClusterCredential, q model.PodLogQuery) (model.PodLog, error)
	Alerts(ctx context.Context, clusterID string, as model.ClusterCredential) ([]model.ClusterAlert, error)
}

type podLogInput struct {
	ID        string `path:"id"`
	Namespace string `path:"namespace"`
	Pod       string `path:"pod"`
	Container string `query:"container" maxLength:"253" doc:"Required if the pod has several containers."`
	Previous  bool   `query:"previous" doc:"Read the run before the container's last restart."`
}

func workloadRoutes(s *server) {
	o := clusters.op("getWorkloads", "GET /v1/clusters/{id}/workloads", "List the workloads, pods and warnings of a Kubernetes cluster, with the caller's rights there")
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*answer[model.WorkloadOverview], error) {
		overview, err := askKubernetes(ctx, s, in.ID, s.Workloads.Overview)
		return answered(ctx, s, overview, err)
	})

	o = clusters.op("getPodLog", "GET /v1/clusters/{id}/workloads/{namespace}/{pod}/log", "Read the end of a pod's log, with the caller's rights in the cluster")
	huma.Register(s.huma, o, func(ctx context.Context, in *podLogInput) (*answer[model.PodLog], error) {
		log, err := askKubernetes(ctx, s, in.ID, func(ctx context.Context, id string, as model.ClusterCredential) (model.PodLog, error) {
			noteOf(ctx).entry.Detail += ", pod " + model.Clip(in.Namespace+"/"+in.Pod)
			return s.Workloads.PodLog(ctx, id, as, model.PodLogQuery{Namespace: in.Namespace, Pod: in.Pod, Container: in.Container, Previous: in.Previous})
		})
		return answered(ctx, s, log, err)
	})

	o = clusters.op("listClusterAlerts", "GET /v1/clusters/{id}/alerts", "List a cluster's alerts in its project's monitoring store")
	o.Description += " It also needs that permission on the project."
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*answer[model.ResourceList[model.ClusterAlert]], error) {
		alerts, err := askMonitoring(ctx, s, in.ID)
		return answered(ctx, s, model.ResourceList[model.ClusterAlert]{Items: alerts}, err)
	})
}

// askKubernetes counts as one of the user's consoles, because it keeps a node busy.
func askKubernetes[T any](ctx context.Context, s *server, id string, ask func(context.Context, string, model.ClusterCredential) (T, error)) (none T, _ error) {
	cl, err := clusters.get(ctx, s.objects, id)
	if err != nil {
		return none, err
	}
	if err := s.Workloads.CheckOffered(cl); err != nil {
		return none, err
	}
	release, err := s.limits.admitConsole(noteOf(ctx))
	if err != nil {
		return none, err
	}
	defer release()
	credential, err := issueCredential(ctx, s, id, nil)
	if err != nil {
		return none, err
	}
	return ask(ctx, id, credential)
}

func askMonitoring(ctx context.Context, s *server, id string) ([]model.ClusterAlert, error) {
	cl, err := clusters.get(ctx, s.objects, id)
	if err != nil {
		return nil, err
	}
	if err := rightsOf(ctx).require(ctx, need(policy.Connect, projects), cl.ProjectID); err != nil {
		return nil, err
	}
	release, err := s.limits.admitConsole(noteOf(ctx))
	if err != nil {
		return nil, err
	}
	defer release()
	credential, err := s.Monitoring.IssueCredential(ctx, cl.ProjectID, rightsOf(ctx).Subject)
	if err != nil {
		return nil, err
	}
	return s.Workloads.Alerts(ctx, id, credential)
}
