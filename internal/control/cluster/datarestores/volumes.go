package datarestores

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/cluster/volumes"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/kind/kubeobjects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

const (
	// releaseTimeout is how long the pods of a volume have to end, and Kubernetes to detach it. That takes six minutes for a lost node.
	releaseTimeout = 10 * time.Minute
	// evictEvery is how often the restore deletes pods that have started in spite of the pause.
	evictEvery = 10 * time.Second
)

var errClusterDeleted = model.Errorf(model.CodeConcurrentTask, "the cluster is being deleted")

// volumeJob is the restore of volumes or of a namespace.
type volumeJob struct{ *job }

func (j volumeJob) restoreVolumes(ctx context.Context) error {
	if cl, err := store.Clusters.Get(j.Store, j.r.ClusterID); err != nil || cl.State == model.ClusterPendingDelete {
		return errClusterDeleted
	}

	objects, err := j.objects(ctx)
	if err != nil {
		return err
	}

	if !j.r.Replacing {
		if err := j.prepareVolumes(ctx); err != nil {
			return err
		}
	}

	if err := j.replaceVolumes(ctx); err != nil {
		return err
	}
	return j.createObjects(ctx, objects)
}

func (j volumeJob) prepareVolumes(ctx context.Context) error {
	if err := j.resolve(ctx); err != nil {
		return err
	}
	if err := j.fetch(ctx, j.fillVolume); err != nil {
		return err
	}
	if err := j.backUpFirst(ctx, j.lastOfVolumes()); err != nil {
		return err
	}
	if err := j.resolve(ctx); err != nil { // the fetch may have taken hours
		return err
	}

	return j.change(ctx, func(tx *store.Tx, r *model.DataRestore) error {
		r.Replacing = true
		for _, p := range pending(r) {
			if _, err := disks.Hold(tx, p.Replaces, r.ID); err != nil {
				return err
			}

			if namespace, _, _ := strings.Cut(p.Target, "/"); !slices.Contains(r.Paused, namespace) {
				r.Paused = append(r.Paused, namespace)
			}
		}
		return nil
	})
}

// pending returns the parts that have yet to replace a volume's contents.
func pending(r *model.DataRestore) []model.RestoredPart {
	return slices.DeleteFunc(slices.Clone(r.Parts), func(p model.RestoredPart) bool { return p.Done || p.Replaces == "" })
}

func targetsOf(parts []model.RestoredPart) (claims []string) {
	for _, p := range parts {
		claims = append(claims, p.Target)
	}
	return claims
}

// resolve compares the plan with the cluster's claims. The restore never replaces a volume that its request has not named.
func (j volumeJob) resolve(ctx context.Context) error {
	survey, err := j.cluster.Survey(ctx)
	if err != nil {
		return err
	}

	if deleting, exists := survey.Namespaces[j.r.NewNamespace]; deleting {
		return model.Errorf(model.CodeConcurrentTask, "namespace %s is still being deleted", j.r.NewNamespace).WithAction("try again when it is gone")
	} else if exists && j.r.Copy {
		return model.Errorf(model.CodeNameTaken, "the cluster already has a namespace %s", j.r.NewNamespace).WithAction("choose another name")
	}

	return j.change(ctx, func(tx *store.Tx, r *model.DataRestore) error {
		for i := range r.Parts {
			if err := resolvePart(j.Store, r, &r.Parts[i], survey); err != nil {
				return err
			}
		}

		for _, pod := range survey.Users(targetsOf(pending(r))) {
			if !pod.Managed {
				return model.Errorf(model.CodeStateError, "pod %s/%s uses a volume, and no controller would start it again", pod.Namespace, pod.Name).
					WithAction("delete the pod, and try again")
			}
		}

		unfilled := slices.DeleteFunc(slices.Clone(r.Parts), func(p model.RestoredPart) bool { return p.FilledID != "" })
		return databackups.CheckQuota(tx, r.ProjectID, unfilled, quota.Set{})
	})
}

func resolvePart(from store.Reader, r *model.DataRestore, part *model.RestoredPart, survey *kubeobjects.Survey) error {
	claim, exists := survey.Claims[part.Target]
	present, _ := volumes.Find(from, r.ClusterID, claim.Handle) // nil if there is none
	planned := part.Replaces

	switch isPlanned := present != nil && present.ID == planned; {
	case part.Done:
	case isPlanned && !claim.Deleting:
	case r.FollowsCluster && (present != nil || claim.Handle == ""):
		part.Done = true
	case exists && r.Copy:
		return model.Errorf(model.CodeNameTaken, "the cluster already has a claim %s", part.Target).WithAction("choose another name")
	case claim.Deleting:
		return model.Errorf(model.CodeConcurrentTask, "claim %s is still being deleted", part.Target).WithAction("delete the pods that use it, and try again")
	case exists && (claim.Handle == "" || present != nil):
		return model.Errorf(model.CodeStateError, "claim %s is not bound to the volume that the restore was going to replace", part.Target).
			WithAction("try again, delete the claim first, or restore it as a copy, with --name")
	case planned != "" && part.FilledID != "":
		return model.Errorf(model.CodeConcurrentTask, "volume %s was deleted during the restore", part.Target).WithAction("try again")
	default: // the claim, or only its disk, is gone
		part.Replaces, part.StandsFor = "", claim.Handle
	}

	if exists && !part.Done && claim.Block != part.Block {
		return model.Errorf(model.CodeInvalidEntity, "claim %s has another volumeMode than its backup", part.Target).WithAction("restore it as a copy, with --name")
	}
	return nil
}

func (j volumeJob) fillVolume(ctx context.Context, d *model.Disk, part model.RestoredPart) error {
	if _, err := j.cluster.Blank(ctx, d); err != nil {
		return err
	}

	created, err := store.Lookup(j.Store, store.Disks, d.ID, model.CodeDiskNotFound)
	if err != nil {
		return err
	}
	mount, err := j.cluster.Attach(ctx, created)
	if err != nil {
		return err
	}

	err = j.read(ctx, model.StepFetchData, part.BackupPart, func(s *restic.Session) error { return mount.Restore(ctx, s, part.BackupPart) })
	if err != nil {
		return err
	}
	return j.cluster.Detach(ctx, d.ID)
}

// lastOfVolumes returns a backup of the volumes that will be replaced and can be read, or nil.
func (j volumeJob) lastOfVolumes() *model.DataBackup {
	cl, err := store.Clusters.Get(j.Store, j.r.ClusterID)
	if err != nil {
		return nil
	}

	b := j.New(cl.ProjectID, cl.Meta, cl.Name)
	b.ClusterID = cl.ID
	for _, p := range pending(j.r) {
		if d := j.readable(p); d != nil {
			b.Parts = append(b.Parts, model.BackupPart{DiskID: d.ID, Name: p.Target, Role: model.PartVolume})
		}
	}

	if len(b.Parts) == 0 {
		return nil
	}
	return b
}

// replaceVolumes ends the pods of the volumes, and keeps their controllers from starting new ones until all have their contents.
func (j volumeJob) replaceVolumes(ctx context.Context) error {
	if parts := pending(j.r); len(parts) > 0 {
		if err := j.evict(ctx, parts); err != nil {
			return err
		}
	}

	policy, err := undo.Now(ctx, j.Base)
	if err != nil {
		return err
	}

	for i := range j.r.Parts {
		err := j.change(ctx, func(tx *store.Tx, r *model.DataRestore) error { return j.putInPlace(tx, r, &r.Parts[i], policy) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (j volumeJob) evict(ctx context.Context, parts []model.RestoredPart) error {
	ctx, cancel := context.WithTimeoutCause(ctx, releaseTimeout,
		model.Errorf(model.CodeStateError, "the volumes are still in use after %.0f minutes, so they have not changed", releaseTimeout.Minutes()).
			WithAction("see with kubectl why their pods do not end, and try again"))
	defer cancel()

	if err := j.show(ctx, model.StepReplaceData, model.TaskStarted, "waiting for the pods to end"); err != nil {
		return err
	}
	for _, namespace := range j.r.Paused {
		if err := j.cluster.Apply(ctx, kubeobjects.Pause(namespace)); err != nil {
			return err
		}
	}

	for ctx.Err() == nil {
		users, err := j.deletePods(ctx, targetsOf(parts))
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		if j.awaitIdle(ctx, parts) && users == 0 {
			return j.show(ctx, model.StepReplaceData, model.TaskStarted, "")
		}
	}
	return context.Cause(ctx)
}

// deletePods returns how many pods with the claims were not being deleted yet.
func (j volumeJob) deletePods(ctx context.Context, claims []string) (int, error) {
	survey, err := j.cluster.Survey(ctx)
	if err != nil {
		return 0, err
	}

	pods := slices.DeleteFunc(survey.Users(claims), func(p kubeobjects.Pod) bool { return p.Deleting })
	for _, pod := range pods {
		if err := j.cluster.Kubectl(ctx, nil, io.Discard, "delete", "pod", "--namespace="+pod.Namespace, "--wait=false", "--ignore-not-found", pod.Name); err != nil {
			return 0, err
		}
	}
	return len(pods), nil
}

func (j volumeJob) awaitIdle(ctx context.Context, parts []model.RestoredPart) bool {
	ctx, cancel := context.WithTimeout(ctx, evictEvery)
	defer cancel()

	for _, p := range parts {
		_, err := tasks.Await(ctx, j.Store, store.Disks, p.Replaces, func(d *model.Disk) bool { return disks.IsIdle(j.Store, d) })
		if err != nil {
			return false
		}
	}
	return true
}

// resumePods ends the pause. A cluster that is being deleted needs no pods.
func (j volumeJob) resumePods(ctx context.Context) error {
	if cl, err := store.Clusters.Get(j.Store, j.r.ClusterID); err != nil || cl.State == model.ClusterPendingDelete {
		return store.IgnoreNotFound(err)
	}

	for _, namespace := range j.r.Paused {
		err := j.cluster.Kubectl(ctx, nil, io.Discard, "delete", "resourcequota", "--namespace="+namespace, "--ignore-not-found", kubeobjects.PauseName)
		if err != nil {
			return err
		}
	}
	return nil
}
