package images

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// Peers downloads image files from other replicas.
type Peers interface {
	// ImageFile streams the file of an image, as imagefile.Store exports it, from the
	// replica at one of these URLs. The caller closes it.
	ImageFile(ctx context.Context, endpoints []string, id string) (io.ReadCloser, error)
}

// Replicas reports which replicas are alive.
type Replicas interface {
	Alive() ([]string, error)
	FollowReplicas(ctx context.Context) (run func(changed func(id string, alive bool)))
}

const (
	// parallelFetches is how many image files are fetched at once.
	parallelFetches = 2
	// fetchTimeout bounds the fetch of one file.
	fetchTimeout = 30 * time.Minute
	// conditionFile is False while no server has the image's file.
	conditionFile = "FileAvailable"
)

// Files keeps a copy of every image file on this replica, so that losing a replica loses no
// file.
//
// Backups exclude image files, so a restored image may have none. Its copies on hosts still
// work, and uploading the same file under the same name restores it.
type Files struct {
	tasks.Base
	local    *imagefile.Store
	peers    Peers // nil if there are none
	replica  string
	replicas Replicas
	queue    *reconcile.Queue
	review   *review
}

// NewFiles returns the Files of a replica. peers is nil if it has none.
func NewFiles(base tasks.Base, local *imagefile.Store, peers Peers, replica string, replicas Replicas) *Files {
	return &Files{
		Base: base, local: local, peers: peers, replica: replica, replicas: replicas,
		queue: reconcile.NewQueue(), review: newReview(local, base.Log),
	}
}

// newImage returns the record of an image whose file is on this replica.
func (f *Files) newImage(id, name, replication string) *model.Image {
	img := &model.Image{
		Meta: f.NewMeta("image", name), State: model.StateCreating, ReplicationType: replication,
		Settings: []model.ImageSetting{}, Hosts: map[string]model.ImageCopy{}, Replicas: []string{f.replica},
	}
	img.ID = id
	return img
}

// Create creates an image with the given id from the stream that save provides, unless the
// image exists. It is safe to retry after an interruption.
func (f *Files) Create(ctx context.Context, w *reconcile.Writer, id, projectID, name, replication string, save func(func(io.Reader) error) error) error {
	if _, err := store.Images.Get(f.Store, id); err == nil {
		return nil
	}
	if err := f.local.Delete(id); err != nil { // left by an attempt that was interrupted
		return err
	}
	var file *imagefile.File
	err := save(func(r io.Reader) (err error) {
		file, err = f.local.Save(ctx, id, r)
		return err
	})
	if err != nil {
		return err
	}
	img := f.newImage(id, name, replication)
	img.ProjectID = projectID
	describe(img, file)
	err = w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if err := ledger.TakeImage(tx, img); err != nil {
			return err
		}

		return store.Images.Put(tx, img)
	})
	if err != nil && !errors.Is(err, store.ErrUnknownOutcome) {
		return errors.Join(err, f.local.Delete(id))
	}
	return err
}

// run fetches missing files and deletes those of deleted images until ctx ends. Every replica
// records its own files, so w is not fenced.
func (f *Files) run(ctx context.Context, w tasks.Writer) {
	var wg sync.WaitGroup
	defer wg.Wait()
	images := store.Images.Watch(ctx, f.Store, store.WatchOptions{Present: true})
	wg.Go(func() {
		for e := range images {
			if e.Old == nil || e.New == nil || e.Old.State != e.New.State || !slices.Equal(e.Old.Replicas, e.New.Replicas) {
				f.queue.Add(e.ID)
				f.review.queue.Add(e.ID)
			}
		}
	})
	wg.Go(func() { f.review.run(ctx) })
	follow := f.replicas.FollowReplicas(ctx)
	wg.Go(func() {
		follow(func(replica string, alive bool) {
			if alive {
				f.addHeldBy(replica)
			}
		})
	})
	f.queue.Serve(ctx, parallelFetches, func(ctx context.Context, id string) error { return f.sync(ctx, w, id) })
}

// addHeldBy requeues the images whose files are on a replica that has come back.
func (f *Files) addHeldBy(replica string) {
	all, _, err := store.Images.List(f.Store, store.Query{})
	if err != nil {
		f.Log.Error("cannot list images", "error", err)
	}
	for _, img := range all {
		if slices.Contains(img.Replicas, replica) {
			f.queue.Add(img.ID)
		}
	}
}

// sync fetches or deletes this replica's copy of an image file, as needed.
func (f *Files) sync(ctx context.Context, w tasks.Writer, id string) error {
	img, err := store.Images.Get(f.Store, id)
	switch {
	case errors.Is(err, store.ErrNotFound):
		f.review.forget(id)
		return f.local.Delete(id)
	case err != nil:
		return err
	case img.State == model.StatePendingDelete:
		return f.local.Delete(id) // no host will get it any more
	}
	file, err := f.local.Describe(img.ID)
	if err == nil && file.SHA256 != img.SHA256 {
		// The file is stale: another replica took over creating the image from a VM.
		err = errors.Join(fs.ErrNotExist, f.local.Delete(img.ID))
	}
	switch here := err == nil; {
	case !here && !errors.Is(err, fs.ErrNotExist):
		return err
	case here != slices.Contains(img.Replicas, f.replica):
		return f.record(ctx, w, img.ID, here)
	case here:
		return nil
	}
	holders, err := f.holders(img)
	if err != nil || len(holders) == 0 || f.peers == nil {
		return err // the image is requeued when a replica returns
	}
	if err := f.fetch(ctx, img, holders); err != nil {
		if ctx.Err() == nil {
			f.Log.Warn("cannot fetch the file of an image; retrying", "image", img.ID, "error", err)
		}
		return err
	}
	return f.record(ctx, w, img.ID, true)
}

// fetch downloads a file from the first replica that provides it.
func (f *Files) fetch(ctx context.Context, img *model.Image, holders []*model.Replica) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	var failures []error
	for _, r := range holders {
		start := time.Now()
		file, err := f.peers.ImageFile(ctx, r.Endpoints, img.ID)
		if err == nil {
			err = errors.Join(f.local.Import(ctx, img.ID, img.Size, img.SHA256, file), file.Close())
		}
		if err == nil {
			f.Log.Info("fetched the file of an image", "image", img.ID, "from", r.Name, "took", time.Since(start).Round(time.Millisecond))
			return nil
		}
		failures = append(failures, fmt.Errorf("from %s: %w", r.Name, err))
	}
	return errors.Join(failures...)
}

// ExportImage writes an image's file for another replica.
func (f *Files) ExportImage(id string, w io.Writer) error {
	if _, err := store.Images.Get(f.Store, id); err != nil {
		return model.Errorf(model.CodeImageNotFound, "there is no image %q", model.Clip(id)).With("id", model.Clip(id))
	}
	err := f.local.Export(id, w)
	if errors.Is(err, fs.ErrNotExist) {
		return model.Errorf(model.CodeImageNotFound, "this server does not have the file of image %s", id).With("id", id)
	}
	return err
}

// record stores whether this replica has an image's file.
func (f *Files) record(ctx context.Context, w tasks.Writer, id string, here bool) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		img, err := store.Images.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		img.Replicas = slices.DeleteFunc(img.Replicas, func(r string) bool { return r == f.replica })
		if here {
			img.Replicas = append(img.Replicas, f.replica)
			slices.Sort(img.Replicas)
		}
		return store.Images.Put(tx, img)
	})
}

// holders returns the other replicas that have an image's file and are alive.
func (f *Files) holders(img *model.Image) ([]*model.Replica, error) {
	alive, err := f.replicas.Alive()
	if err != nil {
		return nil, err
	}
	var holders []*model.Replica
	for _, id := range img.Replicas {
		if id == f.replica || !slices.Contains(alive, id) {
			continue
		}
		if r, err := store.Replicas.Get(f.Store, id); err == nil {
			holders = append(holders, r)
		}
	}
	return holders, nil
}

// Await waits until this replica has an image's file. It fails if no live replica has the file.
func (f *Files) Await(ctx context.Context, id string) error {
	changes := store.Images.Watch(ctx, f.Store, store.WatchOptions{ID: id, Present: true})
	f.queue.Add(id)
	for e := range changes {
		if e.New == nil {
			return model.Errorf(model.CodeImageNotFound, "image %s was deleted", id).With("id", id)
		}
		if _, err := f.local.Describe(id); err == nil {
			return nil
		}
		if lost := f.lost(e.New); lost != nil {
			return lost
		}
	}
	return context.Cause(ctx)
}

// findLost returns the image that was uploaded with this name and file, if no server has the file any more.
func (f *Files) findLost(name string, file *imagefile.File) (*model.Image, error) {
	images, _, err := store.Images.List(f.Store, store.Query{})
	for _, img := range images {
		if img.Name != name && img.Name != model.SupersededName(name, img.ID) {
			continue
		}
		// An earlier release may have taken the same file for another format.
		if img.SHA256 == file.SHA256 && slices.Equal(img.Formats, formats(file)) && f.lost(img) != nil {
			return img, nil
		}
	}
	return nil, err
}

// lost returns an error if no live replica has an image's file.
func (f *Files) lost(img *model.Image) *model.Error {
	if _, err := f.local.Describe(img.ID); err == nil {
		return nil
	}
	alive, err := f.replicas.Alive()
	if err != nil || slices.ContainsFunc(img.Replicas, func(id string) bool { return id != f.replica && slices.Contains(alive, id) }) {
		return nil
	}
	var had []string
	for _, id := range img.Replicas {
		if id == f.replica {
			continue // it had the file and lost it
		}
		name := id
		if r, err := store.Replicas.Get(f.Store, id); err == nil {
			name = r.Name + " (" + id + ")"
		}
		had = append(had, name)
	}
	if len(had) == 0 {
		return model.Errorf(model.CodeImageFileGone, "no server has the file of image %s any more", img.Name).
			WithAction("upload the same file again with 'pleiad image create FILE -n %s'", img.Name)
	}
	return model.Errorf(model.CodeImageFileGone, "the file of image %s is only on %s, which is gone", img.Name, strings.Join(had, ", ")).
		WithAction("start that server again with its data directory, or upload the same file again with 'pleiad image create FILE -n %s'", img.Name)
}

// setCondition adds a condition to an image whose file no server has, and removes it otherwise.
func (f *Files) setCondition(img *model.Image) {
	at := slices.IndexFunc(img.Conditions, func(cond model.Condition) bool { return cond.Type == conditionFile })
	lost := f.lost(img)
	switch {
	case lost != nil:
		img.Conditions = model.SetCondition(img.Conditions, model.Condition{
			Type: conditionFile, Status: "False", Reason: string(lost.Code), Message: lost.Message, Time: f.Now(),
		})
	case at >= 0:
		img.Conditions = slices.Delete(img.Conditions, at, at+1)
	}
}
