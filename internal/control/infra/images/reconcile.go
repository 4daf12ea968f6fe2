package images

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// ParallelCopies is how many hosts an image is copied to at once. More copies would only
// compete for this server's bandwidth.
const ParallelCopies = 4

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return Noun }

// Place implements reconcile.Noun.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, store.Images, func(i *model.Image) string { return i.ID })
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Images, func(e store.Event[model.Image]) {
		switch {
		case e.New == nil:
		case e.Old == nil || e.Old.State != e.New.State:
			w.Restart(e.ID) // an image that is being deleted need not be copied first
		case len(e.Old.Replicas) != len(e.New.Replicas):
			w.Wake(e.ID)
		}
	})
	all := func() { reconcile.WakeAll(w, store.Images, func(i *model.Image) string { return i.ID }) }
	reconcile.Follow(w, store.Hosts, func(e store.Event[model.Host]) {
		if e.New == nil || e.Old == nil || e.Old.State != e.New.State || e.Old.Answers() != e.New.Answers() ||
			!slices.Equal(e.Old.Facts.ImageFormats, e.New.Facts.ImageFormats) {
			all() // the host may need a copy
		}
	})
	reconcile.Follow(w, store.Replicas, func(e store.Event[model.Replica]) {
		if e.New == nil || e.Old == nil || e.Old.State != e.New.State {
			all() // image files may have come or gone with the replica
		}
	})
}

// Reconcile copies an image to the hosts, or removes it.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	img, err := store.Images.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	switch img.State {
	case model.StatePendingDelete:
		return 0, r.remove(ctx, w, img)
	case model.StateError:
		return 0, nil
	}
	all, _, err := store.Hosts.List(r.Store, store.Query{})
	if err != nil {
		return 0, err
	}
	var missing []*model.Host
	have, want := 0, 0
	for _, h := range all {
		switch {
		case h.State != model.HostReady:
			continue
		case img.IsOn(h.ID):
			have++
		case img.ReplicationType != "EAGER" || !ledger.Runs(r.Connectors, h, img):
			continue
		case img.ProjectID != "": // a tenant's data goes only to the hosts of its VMs
			continue
		case h.Answers(): // for other hosts, the image is requeued when they return
			missing = append(missing, h)
		}
		want++
	}
	have, failed := r.copyToAll(ctx, w, id, missing, have, want)
	if ctx.Err() != nil {
		return 0, ctx.Err() // the server is stopping; the next owner continues
	}
	return 0, errors.Join(failed, r.recordProgress(ctx, w, id, have, want, failed))
}

// copyToAll copies an image to hosts, a few at a time, trying each once. It returns the number
// of hosts that now have the image, and the first error.
func (r *Reconciler) copyToAll(ctx context.Context, w *reconcile.Writer, id string, missing []*model.Host, have, want int) (int, error) {
	if len(missing) == 0 {
		return have, nil
	}
	var mu sync.Mutex // also held while recording progress, so that progress never decreases
	report := func(n int) error {
		mu.Lock()
		defer mu.Unlock()
		have += n
		return w.Update(ctx, func(tx *store.Tx) error {
			return r.ChangeOpen(tx, id, opCreate, func(t *model.Task) {
				tasks.SetStep(t, stepReplicate, model.TaskStarted, onHosts(have, want), nil, r.Now())
			})
		})
	}
	if err := report(0); err != nil {
		return have, err
	}
	var copies errgroup.Group
	copies.SetLimit(ParallelCopies)
	for _, h := range missing {
		copies.Go(func() error {
			err := r.Copy(ctx, w, id, h)
			if hosts.Failed(err) {
				err = errors.Join(err, hosts.RequestCheck(ctx, w, h.ID, r.Now()))
			}
			if err != nil {
				return err
			}
			return report(1)
		})
	}
	err := copies.Wait()
	return have, err
}

func onHosts(have, want int) string { return fmt.Sprintf("on %d of %d hosts", have, want) }

// refusal returns the reason if all hosts that should get a new image say that it is unusable,
// such as a template that does not exist or has no agent.
func refusal(img *model.Image, want int) *model.Error {
	if img.State != model.StateCreating || len(img.Hosts) < want {
		return nil
	}
	var cause *model.Error
	for _, id := range slices.Sorted(maps.Keys(img.Hosts)) {
		cause = img.Hosts[id].Error
		if cause == nil || cause.Code != model.CodeUnsupported && cause.Code != model.CodeNoSuchResource {
			return nil
		}
	}
	return cause
}

// recordProgress records how many hosts have the image, marks it READY and ends its task. It
// does not wait for unreachable hosts, which get a copy later or on demand.
func (r *Reconciler) recordProgress(ctx context.Context, w *reconcile.Writer, id string, have, want int, failed error) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		img, err := store.Images.Get(tx, id)
		if err != nil || img.State == model.StatePendingDelete || img.State == model.StateError {
			return store.IgnoreNotFound(err)
		}
		if cause := refusal(img, want); cause != nil {
			img.State = model.StateError
			return errors.Join(store.Images.Put(tx, img), r.ChangeOpen(tx, id, opCreate, func(t *model.Task) {
				tasks.Fail(t, stepReplicate, cause, r.Now())
			}))
		}
		percent := "100%"
		if want > 0 {
			percent = fmt.Sprintf("%d%%", 100*have/want)
		}
		img.SeedingProgress, img.ReplicationProgress = percent, percent
		if img.State != model.StateReady {
			img.State = model.StateReady
			if err := r.Types.ImageChanged(tx, img); err != nil {
				return err
			}
		}
		r.Files.setCondition(img)
		if err := store.Images.Put(tx, img); err != nil {
			return err
		}
		return r.ChangeOpen(tx, id, opCreate, func(t *model.Task) {
			progress := onHosts(have, want)
			if failed != nil {
				progress += ": " + r.Explain(failed).Message
			}
			tasks.SetStep(t, stepReplicate, model.TaskCompleted, progress, nil, r.Now())
			tasks.Finish(t, r.Now())
		})
	})
}

// Copy makes sure that a host has an image, unless the store says so already.
func (r *Reconciler) Copy(ctx context.Context, w *reconcile.Writer, imageID string, h *model.Host) error {
	img, err := store.Images.Get(r.Store, imageID)
	if err != nil || img.IsOn(h.ID) {
		return err
	}
	return r.Ensure(ctx, w, imageID, h)
}

// Ensure is like Copy, but always asks the host, and so replaces a copy that was deleted there.
func (r *Reconciler) Ensure(ctx context.Context, w *reconcile.Writer, imageID string, h *model.Host) error {
	img, err := store.Images.Get(r.Store, imageID)
	if err != nil {
		return err
	}

	// A second caller waits here, because in the driver its copy would seem to stall.
	unlock, err := r.copying.Lock(ctx, store.Key(imageID, h.ID))
	if err != nil {
		return err
	}
	defer unlock()

	d, err := r.Sessions.Reach(ctx, h)
	if err != nil {
		return err
	}

	image := hypervisor.Image{ID: img.ID, Name: img.Name, SHA256: img.SHA256, Node: img.Node != nil, Owner: r.Owner}
	err = copyUntilStalled(ctx, d, image, func(ctx context.Context) (hypervisor.Payload, error) {
		if err := r.Files.Await(ctx, img.ID); err != nil {
			return hypervisor.Payload{}, err
		}
		return r.Files.payload(img)
	})
	switch {
	case err == nil:
		return recordCopy(ctx, w, img.ID, h.ID, model.ImageCopy{State: model.StateReady})
	case hosts.IsRefused(err) && !img.IsOn(h.ID):
		return errors.Join(err, recordCopy(ctx, w, img.ID, h.ID, model.ImageCopy{State: model.StateError, Error: r.Explain(err)}))
	}
	return err
}

// recordCopy records the outcome of a copy, unless another attempt has succeeded.
func recordCopy(ctx context.Context, w *reconcile.Writer, imageID, hostID string, outcome model.ImageCopy) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		if _, err := store.Hosts.Get(tx, hostID); err != nil {
			return store.IgnoreNotFound(err) // the host was deleted in the meantime, and its copies with it
		}
		img, err := store.Images.Get(tx, imageID)
		if err != nil || img.IsOn(hostID) {
			return err
		}
		if img.Hosts == nil {
			img.Hosts = map[string]model.ImageCopy{}
		}
		img.Hosts[hostID] = outcome
		return store.Images.Put(tx, img)
	})
}

// payload opens all parts of an image, so that the driver can pick a format it supports.
func (f *Files) payload(img *model.Image) (hypervisor.Payload, error) {
	p := hypervisor.Payload{Parts: map[string]hypervisor.Part{}}
	var closers []io.Closer
	p.Close = func() error {
		var errs []error
		for _, c := range closers {
			errs = append(errs, c.Close())
		}
		return errors.Join(errs...)
	}
	for _, format := range img.Formats {
		part, err := f.local.OpenPayload(img.ID, archive.Format(format))
		if err != nil {
			return p, errors.Join(err, p.Close())
		}
		closers = append(closers, part)
		st, err := part.Stat()
		if err != nil {
			return p, errors.Join(err, p.Close())
		}
		p.Parts[format] = hypervisor.Part{Reader: part, Size: st.Size()}
	}
	return p, nil
}

// remove removes an image from its hosts and from this server. The deletion does not wait
// for hosts that do not answer or refuse: the image loses its name, and its record stays
// until those hosts have removed their copies or are deleted.
func (r *Reconciler) remove(ctx context.Context, w *reconcile.Writer, img *model.Image) error {
	var removed []string
	var refused error
	for hostID := range img.Hosts {
		h, err := store.Hosts.Get(r.Store, hostID)
		if errors.Is(err, store.ErrNotFound) {
			removed = append(removed, hostID)
			continue
		} else if err != nil {
			return err
		}
		if !h.Answers() {
			continue
		}
		if err := r.removeCopy(ctx, w, img.ID, h); err != nil {
			refused = errors.Join(refused, fmt.Errorf("remove image %s from host %s: %w", img.ID, h.Title(), err))
			continue
		}
		removed = append(removed, hostID)
	}
	if ctx.Err() != nil {
		return refused
	}
	if err := r.Files.local.Delete(img.ID); err != nil {
		return err
	}
	return errors.Join(refused, w.Update(ctx, func(tx *store.Tx) error {
		img, err := store.Images.Get(tx, img.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		img.Name = ""
		for _, hostID := range removed {
			delete(img.Hosts, hostID)
		}
		left := ""
		if len(img.Hosts) == 0 {
			err = store.Images.Delete(tx, img.ID)
		} else {
			left = fmt.Sprintf("%d copies remain on unreachable or failing hosts and will be removed later", len(img.Hosts))
			err = store.Images.Put(tx, img)
		}
		return errors.Join(err, r.ChangeOpen(tx, img.ID, opDelete, func(t *model.Task) {
			tasks.SetStep(t, opDelete, model.TaskCompleted, left, nil, r.Now())
			tasks.Finish(t, r.Now())
		}))
	}))
}

// removeCopy removes an image from a host that is marked reachable.
func (r *Reconciler) removeCopy(ctx context.Context, w *reconcile.Writer, imageID string, h *model.Host) error {
	err := r.Sessions.Do(ctx, h.ID, func(d hypervisor.Driver) error { return d.DeleteImage(ctx, imageID) })
	if hosts.Failed(err) {
		err = errors.Join(err, hosts.RequestCheck(ctx, w, h.ID, r.Now()))
	}
	return err
}
