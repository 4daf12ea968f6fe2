package simulation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	claimName = "shop/data"
	// storageJob is the call of the cluster's storage driver. It has one at a time.
	storageJob = "storage"
	// thawWithin is shorter than the time to the next scheduled backup, which would also thaw the pod.
	thawWithin = 10 * time.Minute
)

// application is a StatefulSet with one pod, which keeps writing to one volume, and the parts of Kubernetes that serve it.
type application struct {
	w *world
	objects
	// savedObjects are by the id of a cluster's backup.
	savedObjects map[string]objects

	// pod is the node that has it, and attached the one at which Kubernetes has asked for the volume.
	pod, attached *node
	// volume is the id of the attached volume, and path where the node has it. path is empty until the call has succeeded.
	volume, path string
	// frozen is set between the pod's commands before and after a backup.
	frozen bool
	// lastUsed is when the pod last wrote, or a backup may have needed it frozen.
	lastUsed time.Time
	// released has the volumes of deleted claims.
	released []string
	// claims counts how often the user has created or deleted the claim.
	claims int
	sizeGB int
}

// objects are the application's part of the cluster's state.
type objects struct {
	// claimed is set while the claim exists. handle is the id of its volume, once it is bound.
	claimed bool
	handle  string
	// paused is set while a quota keeps new pods from starting.
	paused bool
}

// work does the next thing that Kubernetes or the pod has to do.
func (a *application) work() {
	w := a.w
	if a.pod != nil && (a.pod.deleted || a.pod.boot == 0 || a.pod.vm.Deleting || a.handle != a.volume && a.pod == a.attached) {
		a.deletePod()
	}

	switch {
	case a.runs():
		a.write()
	case isRunning(w, storageJob):
		a.call(nil)
	case w.primary == nil || discardsData(w):
	case a.attached != nil && (a.attached != a.pod || a.volume != a.handle):
		a.call(a.detach)
	case len(a.released) > 0:
		a.call(a.deleteVolume)
	case a.claimed && a.handle == "":
		a.call(a.createVolume)
	case a.claimed && a.pod == nil && !a.paused:
		a.schedule()
	case a.pod != nil:
		a.call(a.attach)
	}
}

func (a *application) runs() bool { return a.pod != nil && a.pod == a.attached && a.path != "" }

func (a *application) write() {
	w := a.w
	if !a.frozen || hasDataWork(w) {
		a.lastUsed = w.now
	}

	switch isCalm := !w.harmed && !w.delayed; {
	case a.frozen && w.now.Sub(a.lastUsed) > thawWithin && isCalm:
		fail(ruleProgress, "the pod on %s still waits for its command after a backup", a.pod.name())
	case a.frozen:
	case !writeTo(w, a.volume, a.pod.vm, a.path) && !w.harmed:
		fail(ruleContents, "the pod on %s has lost its volume", a.pod.name())
	}
}

func (a *application) deletePod() {
	a.pod, a.frozen = nil, false
	a.w.events++
}

// schedule prefers a worker.
func (a *application) schedule() {
	for _, n := range a.w.existing() {
		isFit := n.wanted && n.proven && n.serves() && !n.vm.Leaving && !n.vm.Deleting
		if isFit && (a.pod == nil || a.pod.isControl()) {
			a.pod = n
			a.w.events++
		}
	}
}

func (a *application) call(request func(context.Context, *model.Cluster) error) {
	w, before := a.w, a.w.store.Revision()
	advance(w, storageJob, func(ctx context.Context, j *job) {
		err := request(ctx, w.cluster())
		if err == nil {
			w.events++
		}

		due := w.now.Add(backoff)
		j.isDue = func() bool { return err == nil || !w.now.Before(due) }
	})

	w.afterPass(before)
}

func (a *application) createVolume(ctx context.Context, cl *model.Cluster) error {
	name := fmt.Sprint("pvc-", a.claims)
	created, err := a.w.Volumes.Create(ctx, cl, model.VolumeCreateSpec{Name: name, Claim: claimName, CapacityGB: a.sizeGB})

	switch {
	case err != nil:
	case a.claimed && a.handle == "":
		a.handle = created.ID
	default:
		a.released = append(a.released, created.ID)
	}

	return err
}

func (a *application) attach(ctx context.Context, cl *model.Cluster) error {
	a.attached, a.volume, a.path = a.pod, a.handle, ""
	attached, err := a.w.Volumes.Attach(ctx, cl, a.volume, model.VolumeAttachment{Node: a.pod.name()})
	if err == nil && attached.Node == a.attached.name() {
		a.path = attached.Path
	}

	return err
}

func (a *application) detach(ctx context.Context, cl *model.Cluster) error {
	a.path = ""
	_, err := a.w.Volumes.Detach(ctx, cl, a.volume, model.VolumeAttachment{Node: a.attached.name()})
	if err = ignoreGone(err); err == nil {
		a.attached = nil
	}

	return err
}

func (a *application) deleteVolume(ctx context.Context, cl *model.Cluster) error {
	id := a.released[0]
	err := ignoreGone(a.w.Volumes.Delete(ctx, cl, id))
	if err == nil {
		a.released = slices.DeleteFunc(a.released, func(other string) bool { return other == id })
	}

	return err
}

func ignoreGone(err error) error {
	if errors.Is(err, model.ErrorOf(model.CodeDiskNotFound)) {
		return nil
	}

	return err
}

// change carries out a user's "kubectl apply" or "kubectl delete" of the application. A large volume fills most of a host.
func (a *application) change(verb string, isLarge bool) error {
	if a.w.primary == nil || discardsData(a.w) || a.claimed == (verb == "apply") {
		return errNoSuchObject
	}

	if a.handle != "" {
		a.released = append(a.released, a.handle)
	}
	a.deletePod()
	a.claimed, a.handle = verb == "apply", ""
	a.claims++

	if a.sizeGB = 1; isLarge {
		a.sizeGB = model.MaxDiskGB
	}

	return nil
}

// load gives the application the objects of a backup.
func (a *application) load(backupID string) {
	a.objects, a.released = a.savedObjects[backupID], nil
}

// kubectl carries out a command of a backup or a restore.
func (a *application) kubectl(args []string, input []byte, output io.Writer) error {
	switch verb := args[0]; {
	case verb == "get":
		_, err := io.WriteString(output, a.survey())
		return err
	case verb == "apply":
		a.apply(input)
	case verb == "exec" && !a.runs():
		return errors.New("the pod does not run")
	case verb == "exec":
		a.frozen = args[len(args)-1] == "freeze"
	case args[1] == "pod":
		a.deletePod()
	case args[1] == "resourcequota":
		a.paused = false
	}

	return nil
}

func (a *application) survey() string {
	const (
		namespace = `{"kind": "Namespace", "metadata": {"name": "shop"}}` + "\n"
		volume    = `{"kind": "PersistentVolume", "metadata": {"name": "v"}, "spec": {"csi": {"driver": "csi.pleiad.io", "volumeHandle": %q}}}` + "\n"
		claim     = `{"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "data"}, "spec": {"volumeName": "v"}}` + "\n"
		pod       = `{"kind": "Pod", "status": {"phase": %q}, "spec": {"volumes": [{"persistentVolumeClaim": {"claimName": "data"}}]}, ` +
			`"metadata": {"namespace": "shop", "name": "db-0", "ownerReferences": [{"controller": true}], ` +
			`"annotations": {"backup.pleiad.io/before": "freeze", "backup.pleiad.io/after": "thaw"}}}` + "\n"
	)

	text := namespace
	if a.claimed {
		text += fmt.Sprintf(volume, a.handle) + claim
	}
	if a.pod != nil {
		text += fmt.Sprintf(pod, map[bool]string{false: "Pending", true: "Running"}[a.runs()])
	}

	return text
}

func (a *application) apply(input []byte) {
	var list struct {
		Items []struct {
			Kind string
			Spec struct{ CSI struct{ VolumeHandle string } }
		}
	}
	check(json.Unmarshal(input, &list))

	for _, item := range list.Items {
		switch {
		case item.Kind == "ResourceQuota":
			a.paused = true
		case item.Kind == "PersistentVolume" && !a.claimed:
			a.claimed, a.handle = true, item.Spec.CSI.VolumeHandle
		}
	}
}

// isSettled reports whether the pod runs unless it has no claim, and nothing is left of a backup or a restore.
func (a *application) isSettled() bool {
	return a.runs() == a.claimed && !a.frozen && !a.paused && len(a.released) == 0
}
