package api

import (
	"context"
	"io"
	"mime"
	"net/http"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// PathReplicaBackup is the path, without the id, where other replicas download a cluster's backup.
const PathReplicaBackup = "/replica/v1/backups/"

// ClusterBackups is the service that manages the backups of clusters.
type ClusterBackups interface {
	CreateBackup(ctx context.Context, clusterID string, spec model.ClusterBackupCreateSpec) (*model.Task, error)
	DeleteBackup(ctx context.Context, id string) (*model.Task, error)
	SetBackupSchedule(ctx context.Context, clusterID string, schedule model.BackupSchedule) (*model.Task, error)
	RestoreCluster(ctx context.Context, clusterID string, op model.ClusterRestoreOperation) (*model.Task, error)
	RestorePoint(ctx context.Context, clusterID, time string) (model.RestorePoint, error)
	PlanRecovery(ctx context.Context, clusterID string, op model.ClusterRecoverOperation) (model.RecoveryPlan, error)
	RecoverCluster(ctx context.Context, clusterID string, op model.ClusterRecoverOperation) (*model.Task, error)

	UploadBackup(ctx context.Context, nodeID, id string, size int64, r io.Reader) error
	StreamBackup(ctx context.Context, nodeID, id string, r io.Reader) error
	DownloadBackup(ctx context.Context, nodeID, id string, w io.Writer) error
	ExportBackup(ctx context.Context, id string, w io.Writer) error
	ExportToReplica(ctx context.Context, id string, w io.Writer) error
}

// RestoreTests is the service that tests the backups of clusters.
type RestoreTests interface {
	TestRestore(ctx context.Context, clusterID string) (*model.Task, error)
}

var clusterBackups = &noun[model.ClusterBackup]{
	description: description{tag: "backups", kind: "backup", path: "/v1/backups", notFound: model.CodeBackupNotFound},
	source:      stored(store.ClusterBackups, "clusterId", "projectId"),
	head:        func(v *model.ClusterBackup) head { return headOf(&v.Meta) },
	place: func(v *model.ClusterBackup) place {
		return place{tenantID: v.TenantID, projectID: v.ProjectID, clusterID: v.ClusterID}
	},
	filters: map[string]func(*model.ClusterBackup) []string{
		"name":           value(func(v *model.ClusterBackup) string { return v.Name }),
		"projectId":      value(func(v *model.ClusterBackup) string { return v.ProjectID }),
		"clusterId":      value(func(v *model.ClusterBackup) string { return v.ClusterID }),
		"tenantId":       value(func(v *model.ClusterBackup) string { return v.TenantID }),
		"clusterDeleted": value(func(v *model.ClusterBackup) string { return strconv.FormatBool(v.ClusterDeletedTime != 0) }),
	},
}

func clusterBackupRoutes(s *server) {
	n, service := clusterBackups, s.ClusterBackups
	list(s, n.op("listBackups", "GET /v1/backups", "List the backups of clusters, including those of deleted projects"), n, "clusterDeleted", "tenantId", "clusterId", "name")
	listIn(s, n.op("listProjectBackups", "GET /v1/projects/{id}/backups", "List the backups of a project's clusters, including deleted clusters"), projects, "projectId", n, "name")
	listIn(s, n.op("listClusterBackups", "GET /v1/clusters/{id}/backups", "List the backups of a cluster"), clusters, "clusterId", n, "name")
	change(s, n.op("createClusterBackup", "POST /v1/clusters/{id}/backups", "Back up a cluster"), clusters,
		ifEnforced(s, func(spec model.ClusterBackupCreateSpec) bool { return spec.DeletionProtection }, service.CreateBackup))
	protectionRoute(s, n, "ClusterBackup", policy.Delete, s.Protection.ProtectBackup)
	change(s, n.op("setBackupSchedule", "PUT /v1/clusters/{id}/backup_schedule", "Set when a cluster is backed up"), clusters, service.SetBackupSchedule)
	change(s, n.op("restoreCluster", "POST /v1/clusters/{id}/restore", "Return a cluster to the state in one of its backups"), clusters, service.RestoreCluster)
	act(s, n.op("testClusterRestore", "POST /v1/clusters/{id}/restore_tests", "Restore a cluster's newest backup away from its data"), clusters,
		func(ctx context.Context, id string) (*model.Task, error) { return s.RestoreTests.TestRestore(ctx, id) })
	get(s, n.op("getClusterBackup", "GET /v1/backups/{id}", "Show a backup of a cluster"), n)
	act(s, n.op("deleteClusterBackup", "DELETE /v1/backups/{id}", "Delete a backup of a cluster"), n, service.DeleteBackup)
	downloadRoute(s, n.op("downloadClusterBackup", "GET /v1/backups/{id}/content", "Download a backup of a cluster, decrypted"))

	s.handle("PUT "+wire.PathBackup+"{id}", route{stream: true}, func(w http.ResponseWriter, r *http.Request) {
		if err := receiveBackup(service, w, r); err != nil {
			s.refuse(w, r, err)
		}
	})
	s.handle("GET "+wire.PathBackup+"{id}", route{stream: true}, func(w http.ResponseWriter, r *http.Request) {
		sendFile(s, w, r, func(id string, out io.Writer) error { return downloadForNode(r.Context(), s, nodeOf(r), id, out) })
	})
	s.handle("GET "+PathReplicaBackup+"{id}", route{stream: true, quiet: true}, func(w http.ResponseWriter, r *http.Request) {
		sendFile(s, w, r, func(id string, out io.Writer) error { return service.ExportToReplica(r.Context(), id, out) })
	})
	changeLogRoutes(s)
	recoveryRoutes(s)
	restorePointRoute(s)
}

// restorePointRoute names a cluster by one of its backups, because the cluster and its project may be deleted.
func restorePointRoute(s *server) {
	type input struct {
		ID   string `path:"id"`
		Time string `query:"time" default:"latest" maxLength:"64" doc:"A time in the past, or latest." example:"2027-01-31T08:00:00Z"`
	}

	const summary = "Choose the backup that restores the cluster of this one to a time"
	o := clusterBackups.op("getRestorePoint", "GET /v1/backups/{id}/restore_point", summary)
	huma.Register(s.huma, o, func(ctx context.Context, in *input) (*answer[model.RestorePoint], error) {
		b, err := clusterBackups.find(ctx, s.objects, in.ID)
		if err != nil {
			return answered(ctx, s, model.RestorePoint{}, err)
		}

		point, err := s.ClusterBackups.RestorePoint(ctx, b.ClusterID, in.Time)
		return answered(ctx, s, point, err)
	})
}

// quietBackup is how long a streamed backup may send nothing, as during a database's checkpoint.
const quietBackup = 30 * time.Minute

func receiveBackup(service ClusterBackups, w http.ResponseWriter, r *http.Request) error {
	if r.ContentLength < 0 {
		return service.StreamBackup(r.Context(), nodeOf(r), r.PathValue("id"), newProgressBody(w, r, quietBackup))
	}
	return service.UploadBackup(r.Context(), nodeOf(r), r.PathValue("id"), r.ContentLength, newProgressBody(w, r, stallTimeout))
}

func downloadRoute(s *server, o huma.Operation) {
	o.Parameters = []*huma.Param{{Name: "id", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString}}}
	fileRoute(s, o, "application/octet-stream", func(w http.ResponseWriter, r *http.Request) {
		b, err := clusterBackups.find(r.Context(), s.objects, r.PathValue("id"))
		if err != nil {
			s.refuse(w, r, err)
			return
		}
		sendFile(s, w, r, func(id string, out io.Writer) error {
			w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": b.FileName()}))
			defer w.Header().Del("Content-Disposition") // an error is no attachment
			return s.ClusterBackups.ExportBackup(r.Context(), id, out)
		})
	})
}
