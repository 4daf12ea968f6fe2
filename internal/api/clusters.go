package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// Clusters is the service that manages clusters.
type Clusters interface {
	EnableClusterType(ctx context.Context, spec model.ClusterConfigurationSpec) (*model.Task, error)
	DisableClusterType(ctx context.Context, spec model.ClusterConfigurationSpec) (*model.Task, error)
	CreateCluster(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (*model.Task, error)
	UpdateCluster(ctx context.Context, id string, spec model.ClusterUpdateSpec) (*model.Task, error)
	ResizeCluster(ctx context.Context, id string, op model.ClusterResizeOperation) (*model.Task, error)
	ChangeClusterVersion(ctx context.Context, id string, op model.ClusterChangeVersionOperation) (*model.Task, error)
	ResumeCluster(ctx context.Context, id string) (*model.Task, error)
	TriggerMaintenance(ctx context.Context, clusterID string) (*model.Task, error)
	DeleteCluster(ctx context.Context, id string) (*model.Task, error)
	// Access returns a file that clients need to connect to a cluster, e.g. "kubeconfig".
	// It fails until the cluster accepts connections.
	Access(ctx context.Context, clusterID, file string) ([]byte, error)
}

var clusters = &noun[model.Cluster]{
	description: description{tag: "clusters", kind: "cluster", path: "/v1/clusters", notFound: model.CodeClusterNotFound},
	source:      clusterSource,
	head:        func(v *model.Cluster) head { return headOf(&v.Meta) },
	place:       func(v *model.Cluster) place { return place{clusterID: v.ID} },
	filters: map[string]func(*model.Cluster) []string{
		"name":      value(func(v *model.Cluster) string { return v.Name }),
		"projectId": value(func(v *model.Cluster) string { return v.ProjectID }),
	},
	complete: func(v *model.Cluster) {
		orEmpty(&v.Pools)
		if v.ExtendedProperties == nil {
			v.ExtendedProperties = map[string]string{}
		}
	},
}

func clusterRoutes(s *server) {
	n := clusters
	listIn(s, n.op("listClusters", "GET /v1/projects/{id}/clusters", "List the clusters of a project"), projects, "projectId", n, "name")
	change(s, n.op("createCluster", "POST /v1/projects/{id}/clusters", "Create a cluster"), projects, s.Clusters.CreateCluster)
	get(s, n.op("getCluster", "GET /v1/clusters/{id}", "Show a cluster"), n)
	change(s, n.op("updateCluster", "PATCH /v1/clusters/{id}", "Change settings of a cluster (omitted settings keep their value)"), n, s.Clusters.UpdateCluster)
	change(s, n.op("resizeCluster", "POST /v1/clusters/{id}/resize", "Change the number of worker, control plane or etcd nodes of a cluster"), n, s.Clusters.ResizeCluster)
	change(s, n.op("changeClusterVersion", "POST /v1/clusters/{id}/change_version", "Replace the nodes of a cluster one by one with nodes of another image"), n, s.Clusters.ChangeClusterVersion)
	act(s, n.op("resumeCluster", "POST /v1/clusters/{id}/resume", "Resume a failed cluster from the step that failed"), n, s.Clusters.ResumeCluster)
	act(s, n.op("triggerMaintenance", "POST /v1/clusters/{id}/trigger_maintenance", "Check a cluster now and repair it if necessary"), n, s.Clusters.TriggerMaintenance)
	act(s, n.op("deleteCluster", "DELETE /v1/clusters/{id}", "Delete a cluster in any state"), n, s.Clusters.DeleteCluster)
	listIn(s, n.op("listClusterVMs", "GET /v1/clusters/{id}/vms", "List the nodes of a cluster"), n, "clusterId", vms)
	listIn(s, n.op("listClusterTasks", "GET /v1/clusters/{id}/tasks", "List the tasks of a cluster"), n, "entityId", tasks, "state")
	roleRoutes(s, "Cluster", n, func(c model.Cluster) []model.RoleBinding { return c.RoleBindings })
	accessRoutes(s, n.op("getKubeconfig", "GET /v1/clusters/{id}/kubeconfig", "Download the kubeconfig file of a cluster"),
		n.op("getAccessFile", "GET /v1/clusters/{id}/access/{file}",
			"Download a file that clients need to connect to a cluster (ca.pem, cert.pem or key.pem of a swarm)"))
}

// file is the output of an operation that returns a file.
type file struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

type accessFile struct {
	ID   string `path:"id"`
	File string `path:"file" maxLength:"63"`
}

func accessRoutes(s *server, kubeconfig, anyFile huma.Operation) {
	const yaml, pem = "application/yaml", "application/x-pem-file"
	describe := func(o *huma.Operation, contentType string) {
		o.Responses = map[string]*huma.Response{"200": {
			Description: "The file.",
			Content:     map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString}}},
		}}
	}
	download := func(ctx context.Context, id, name, contentType string) (*file, error) {
		if _, err := clusters.find(ctx, s.objects, id); err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		noteOf(ctx).entry.Detail = name
		content, err := s.Clusters.Access(ctx, id, name)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &file{contentType, content}, nil
	}
	describe(&kubeconfig, yaml)
	huma.Register(s.huma, kubeconfig, func(ctx context.Context, in *byID) (*file, error) {
		return download(ctx, in.ID, "kubeconfig", yaml)
	})
	describe(&anyFile, pem)
	huma.Register(s.huma, anyFile, func(ctx context.Context, in *accessFile) (*file, error) {
		return download(ctx, in.ID, in.File, pem)
	})
}
