// Package imports loads data from elsewhere into an empty cluster. An import is an action: the kind's script does the work
// on a node, which reads an uploaded file or connects to the source. The server never does.
package imports

import (
	"context"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/actions"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Service starts imports, and keeps their files.
type Service struct {
	*actions.Service
	Files *Files
}

// Import starts an import, or its rehearsal.
func (s *Service) Import(ctx context.Context, clusterID string, spec model.ClusterImportSpec) (*model.Task, error) {
	running, err := spec.Checked()
	if err != nil {
		return nil, err
	}
	cl, err := s.importingCluster(clusterID)
	if err != nil {
		return nil, err
	}
	if err := s.checkUploaded(cl, spec.FileID); err != nil {
		return nil, err
	}

	operator, v, err := sidetask.OperatorOf(s.Clusters, cl)
	if err != nil {
		return nil, err
	}
	node, err := operator.PlanAction(v, model.ActionImport, "")
	if err != nil {
		return nil, err
	}

	action := model.RunningAction{Name: model.ActionImport, Import: running}
	return s.Start(ctx, cl.ID, action, node, func(tx *store.Tx) error { return setPassword(tx, cl.ID, spec.Password) })
}

// importingCluster returns a cluster that can begin an import.
func (s *Service) importingCluster(id string) (*model.Cluster, error) {
	cl, err := actions.IdleCluster(s.Store, id)
	if err != nil {
		return nil, err
	}
	k, err := s.Clusters.KindOf(cl)
	if err != nil {
		return nil, err
	}

	if !kind.Describe(k).Has(model.FeatureImports) {
		return nil, model.Errorf(model.CodeUnsupported, "the image of cluster %s cannot import data", cl.Name).
			WithAction("load it with the software's own client; see 'pleiad cluster env %s'", cl.Name)
	}
	return cl, nil
}

// checkUploaded asks the store, because the file may be on another server.
func (s *Service) checkUploaded(cl *model.Cluster, fileID string) error {
	if fileID == "" {
		return nil
	}

	upload, err := store.Tasks.Get(s.Store, fileID)
	if err != nil || upload.Operation != model.OpUploadImport || upload.Entity.ID != cl.ID {
		return noFile(fileID)
	}
	return nil
}

// setPassword seals a password with the cluster's secrets. An empty one deletes it.
func setPassword(tx *store.Tx, clusterID, password string) error {
	secrets, err := clusters.Secrets.Get(tx, clusterID)
	if err != nil || secrets.Passwords[kind.ImportPassword] == password {
		return store.IgnoreNotFound(err)
	}

	if secrets.Passwords == nil {
		secrets.Passwords = map[string]string{}
	}
	secrets.Passwords[kind.ImportPassword] = password
	if password == "" {
		delete(secrets.Passwords, kind.ImportPassword)
	}
	return clusters.Secrets.Put(tx, secrets)
}

// Sweeper deletes the password of an import that has ended in any way. It implements reconcile.Noun for the ids of clusters.
type Sweeper struct{ Store *store.Store }

// Name implements reconcile.Noun.
func (Sweeper) Name() string { return "import-password" }

// Place implements reconcile.Noun.
func (Sweeper) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (s Sweeper) IDs() (ids []string, _ error) {
	all, _, err := clusters.Secrets.List(s.Store, store.Query{})
	for _, secrets := range all {
		if secrets.Passwords[kind.ImportPassword] != "" {
			ids = append(ids, secrets.ClusterID)
		}
	}
	return ids, err
}

// Watch implements reconcile.Noun.
func (Sweeper) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if isImporting(e.Old) && !isImporting(e.New) {
			w.Wake(e.ID)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (Sweeper) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	return 0, w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, id)
		if store.IgnoreNotFound(err) != nil || isImporting(cl) {
			return err
		}
		return setPassword(tx, id, "")
	})
}

func isImporting(cl *model.Cluster) bool {
	return cl != nil && cl.Action != nil && cl.Action.Import != nil
}
