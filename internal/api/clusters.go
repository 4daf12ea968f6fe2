package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Clusters is the service that manages clusters.
type Clusters interface {
	EnableClusterType(ctx context.Context, spec model.ClusterConfigurationSpec) (*model.Task, error)
	DisableClusterType(ctx context.Context, spec model.ClusterConfigurationSpec) (*model.Task, error)
	CreateCluster(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (*model.Task, error)
	UpdateCluster(ctx context.Context, id string, spec model.ClusterUpdateSpec) (*model.Task, error)
	ResizeCluster(ctx context.Context, id string, op model.ClusterResizeOperation) (*model.Task, error)
	ChangeClusterVersion(ctx context.Context, id string, op model.ClusterChangeVersionOperation) (*model.Task, error)
	ResumeClusterWith(ctx context.Context, id string, drain model.DrainOptions) (*model.Task, error)
	TriggerMaintenance(ctx context.Context, clusterID string) (*model.Task, error)
	Delete(ctx context.Context, id string, o model.ClusterDeleteOptions) (*model.Task, error)
	IssueCredential(ctx context.Context, clusterID string, user model.ClusterUser) (model.ClusterCredential, error)
}

// Photon is the service that creates a cluster with the subnet that its extended properties imply.
type Photon interface {
	CreateCluster(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (*model.Task, error)
}

// Observer is the service that knows the health of a cluster, and how recent its conditions are.
type Observer interface {
	Check(clusterID string) (model.HealthReport, error)
	Observe(*model.Cluster) model.Cluster
}

var clusters = &noun[model.Cluster]{
	description: description{tag: "clusters", kind: "cluster", path: "/v1/clusters", notFound: model.CodeClusterNotFound},
	source:      clusterSource,
	head:        func(v *model.Cluster) head { return headOf(&v.Meta) },
	conditions:  func(v *model.Cluster) *[]model.Condition { return &v.Conditions },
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
	relate: func(ctx context.Context, from objects, v *model.Cluster) (err error) {
		if from.observer != nil {
			*v = from.observer.Observe(v)
		}
		if subnet, err := subnets.source(from).Get(ctx, v.SubnetID); err == nil { // it may be gone with the cluster
			v.Warnings = append(v.Warnings, v.PropertyWarnings(subnet)...)
		}
		v.NewerImage, err = newerImage(ctx, from, v.ImageID)
		return err
	},
}

func clusterRoutes(s *server) {
	n := clusters
	listIn(s, n.op("listClusters", "GET /v1/projects/{id}/clusters", "List the clusters of a project"), projects, "projectId", n, "name")
	change(s, n.op("createCluster", "POST /v1/projects/{id}/clusters", "Create a cluster"), projects,
		protectingNew(s, func(spec *model.ClusterCreateSpec) *bool { return &spec.DeletionProtection }, createCluster(s)))
	get(s, n.op("getCluster", "GET /v1/clusters/{id}", "Show a cluster"), n)
	change(s, n.op("updateCluster", "PATCH /v1/clusters/{id}", "Change the settings, flavors, pools, data disks, options or outbound access of a cluster (omitted fields keep their value)"), n,
		ifEnforced(s, func(spec model.ClusterUpdateSpec) bool {
			return spec.DeletionProtection != nil && *spec.DeletionProtection
		}, s.Clusters.UpdateCluster))
	change(s, n.op("resizeCluster", "POST /v1/clusters/{id}/resize", "Change the number of nodes of one role of a cluster"), n, s.Clusters.ResizeCluster)
	change(s, n.op("changeClusterVersion", "POST /v1/clusters/{id}/change_version", "Replace the nodes of a cluster one by one with nodes of another image"), n, s.Clusters.ChangeClusterVersion)
	checkUpgradeRoute(s)
	clusterKeyRoutes(s)
	resumeClusterRoute(s)
	act(s, n.op("triggerMaintenance", "POST /v1/clusters/{id}/trigger_maintenance", "Check a cluster now and repair it if necessary"), n, s.Clusters.TriggerMaintenance)
	deleteClusterRoute(s)
	listIn(s, n.op("listClusterVMs", "GET /v1/clusters/{id}/vms", "List the nodes of a cluster"), n, "clusterId", vms)
	listIn(s, n.op("listClusterTasks", "GET /v1/clusters/{id}/tasks", "List the tasks of a cluster"), n, "entityId", tasks, "state")
	clusterTypeRoutes(s)
	addOnRoutes(s)
	monitoringRoutes(s)
	roleRoutes(s, "Cluster", n, func(c model.Cluster) []model.RoleBinding { return c.RoleBindings })
	credentialRoutes(s)
	poolRoutes(s)
	clusterActionRoutes(s)
	clusterLoginRoutes(s)
	clusterNodeRoutes(s)
}

func createCluster(s *server) func(context.Context, string, model.ClusterCreateSpec) (*model.Task, error) {
	return func(ctx context.Context, id string, spec model.ClusterCreateSpec) (*model.Task, error) {
		spec.EndpointInRange = !rightsOf(ctx).onSystem(policy.Change)
		mayDefineSubnet := rightsOf(ctx).onSystem(policy.Change) && rightsOf(ctx).onSystem(policy.Create)
		if mayDefineSubnet && s.Photon != nil {
			return s.Photon.CreateCluster(ctx, id, spec)
		}
		return s.Clusters.CreateCluster(ctx, id, spec)
	}
}

// DrainQuery is model.DrainOptions for routes without a body. Huma reads only exported types.
type DrainQuery struct {
	Force          bool `query:"force" doc:"Ignore disruption budgets."`
	TimeoutSeconds int  `query:"drainTimeoutSeconds" minimum:"0" maximum:"86400" doc:"How long to wait for the drain of a node before the task fails. Default: 1800."`
}

func resumeClusterRoute(s *server) {
	type input struct {
		ID string `path:"id"`
		DrainQuery
	}
	o := clusters.op("resumeCluster", "POST /v1/clusters/{id}/resume", "Resume a failed cluster from the step that failed")
	o.Description += " Options that are omitted keep the values of the failed task."
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *input) (*answer[model.Task], error) {
		if !validID(in.ID) {
			return answerTask(ctx, s)(nil, clusters.missing(in.ID))
		}
		return answerTask(ctx, s)(s.Clusters.ResumeClusterWith(ctx, in.ID, model.DrainOptions(in.DrainQuery)))
	})
}

func deleteClusterRoute(s *server) {
	type input struct {
		ID      string `path:"id"`
		Volumes string `query:"volumes" enum:"keep,delete" default:"keep" doc:"Whether the project keeps the cluster's volumes and their snapshots."`

		SkipLastBackup bool `query:"skipLastBackup" doc:"Do not back up the cluster first."`
	}
	o := clusters.op("deleteCluster", "DELETE /v1/clusters/{id}", "Delete a cluster in any state")
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *input) (*answer[model.Task], error) {
		if !validID(in.ID) {
			return answerTask(ctx, s)(nil, clusters.missing(in.ID))
		}

		options := model.ClusterDeleteOptions{Volumes: in.Volumes == "delete", SkipLastBackup: in.SkipLastBackup}
		options.ByOthers = !rightsOf(ctx).allows(ctx, policy.Grant, place{noun: clusters.kind, id: in.ID, clusterID: in.ID})
		noteOf(ctx).entry.Detail = deletionDetail(options)
		return answerTask(ctx, s)(s.Clusters.Delete(ctx, in.ID, options))
	})
}

func deletionDetail(o model.ClusterDeleteOptions) string {
	var parts []string
	if o.Volumes {
		parts = append(parts, "with its volumes")
	}
	if o.SkipLastBackup {
		parts = append(parts, "without a last backup")
	}
	return strings.Join(parts, ", ")
}

func credentialRoutes(s *server) {
	own := whilePaused(clusters.op("createClusterCredential", "POST /v1/clusters/{id}/credentials", "Create a short-lived credential with the caller's rights in a cluster"))
	emergency := whilePaused(clusters.op("breakGlass", "POST /v1/clusters/{id}/break_glass", "Create a certificate with full access to a cluster, for emergencies"))
	own.DefaultStatus, emergency.DefaultStatus = http.StatusCreated, http.StatusCreated
	huma.Register(s.huma, own, func(ctx context.Context, in *byID) (*answer[model.ClusterCredential], error) {
		c, err := issueCredential(ctx, s, in.ID, nil)
		return answered(ctx, s, c, err)
	})
	huma.Register(s.huma, withBody(emergency), func(ctx context.Context, in *byIDWithSpec[model.BreakGlassSpec]) (*answer[model.ClusterCredential], error) {
		c, err := issueCredential(ctx, s, in.ID, &in.Body)
		return answered(ctx, s, c, err)
	})
}

// issueCredential issues a credential for the caller's role, and describes it in the audit log.
func issueCredential(ctx context.Context, s *server, id string, glass *model.BreakGlassSpec) (model.ClusterCredential, error) {
	return issueCredentialAs(ctx, s, id, model.ClusterUser{BreakGlass: glass})
}

// issueCredentialAs is like issueCredential, with the options in user.
func issueCredentialAs(ctx context.Context, s *server, id string, user model.ClusterUser) (c model.ClusterCredential, err error) {
	at, err := clusters.locate(ctx, s.objects, id)
	if err != nil {
		return c, err
	}
	caller, role := rightsOf(ctx), model.RoleViewer
	if caller.allows(ctx, policy.Grant, at) {
		role = model.RoleOwner
	} else if caller.allows(ctx, policy.Use, at) {
		role = model.RoleContributor
	}
	user.Caller, user.Role = caller.Caller, role
	if c, err = s.Clusters.IssueCredential(ctx, id, user); err != nil {
		return c, err
	}
	entry := &noteOf(ctx).entry
	entry.Detail = fmt.Sprintf("credential %s as %s until %s", c.ID, role, time.UnixMilli(c.ExpiresTime).UTC().Format(time.RFC3339))
	if user.BreakGlass != nil {
		entry.Detail += fmt.Sprintf(", reason %q", user.BreakGlass.Reason)
	}
	return c, nil
}
