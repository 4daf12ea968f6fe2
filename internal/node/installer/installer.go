// Package installer applies the manifests of add-ons to a Kubernetes cluster, deletes the objects
// that they no longer have, and checks their health. It runs on the cluster's leader, and can be
// interrupted and repeated at any point.
//
// The installer marks what it creates, and changes or deletes nothing else. It refuses an add-on
// whose objects' names are taken, before it writes anything. Status reports what has happened to
// the marked objects since, and the next Apply puts them back.
package installer

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// Installer manages the add-ons of one cluster.
type Installer struct {
	API *API
	// AddOns has a folder for each add-on.
	AddOns fs.FS
	// Apply reads RequestFile, and writes ResultFile for Status.
	RequestFile, ResultFile string
	// Patience is how long an object is retried after a temporary error.
	Patience time.Duration
}

// result is what Apply remembers about a request.
type result struct {
	addon.Status
	Checks  []check
	Watches []watch
	// Run counts how often the add-on has been applied on this node.
	Run int
}

// Apply carries out all requests, even if some of them fail.
func (in *Installer) Apply(ctx context.Context) error {
	var requests []addon.Request
	if err := readJSON(in.RequestFile, &requests); err != nil {
		return err
	}
	results, err := in.results()
	if err != nil {
		return err
	}
	installed, err := in.API.inventories(ctx)
	if err != nil {
		return err
	}
	for name := range installed { // a restored backup may contain other add-ons
		if !slices.ContainsFunc(requests, func(r addon.Request) bool { return r.Name == name }) {
			requests = append(requests, addon.Request{Name: name, Remove: true})
		}
	}
	var errs []error
	for _, r := range requests {
		var res result
		last, w := results[r.Name], owner{r.Name, installed[r.Name]}
		switch {
		case r.Remove:
			err = in.remove(ctx, w, last)
		case r.Facts != nil:
			res, err = in.install(ctx, w, r)
		default:
			continue
		}
		if err != nil {
			res.Error = model.ClipBytes(err.Error(), maxMessage)
			errs = append(errs, fmt.Errorf("%s: %w", r.Name, err))
		}
		res.Revision, res.Run = r.Revision, last.Run+1
		results[r.Name] = res
		errs = append(errs, writeJSON(in.ResultFile, results))
	}
	return errors.Join(errs...)
}

// install applies an add-on. A conflict is a result and not an error, because retries cannot
// resolve it: Status reports when it has gone.
func (in *Installer) install(ctx context.Context, w owner, r addon.Request) (result, error) {
	objects, err := render(in.AddOns, r.Name, *r.Facts)
	if err != nil {
		return result{}, err
	}
	d, err := w.divide(ctx, newSurvey(in.API), append([]object{{ref: inventoryRef(r.Name)}}, objects...))
	if err != nil {
		return result{}, err
	}
	if d.conflicts != nil {
		return d.refusal(), nil
	}
	record, own := d.claimed[0], d.claimed[1:]
	digest := func(c claimed) string {
		return fmt.Sprintf("%.16x-%d-%s", sha256.Sum256(c.content), r.Refresh, c.existing.fingerprint(c.ref))
	}
	var after inventory
	var changed []*claimed
	obsolete := slices.Clone(w.inventory.Objects)
	for i, c := range own {
		obsolete = slices.DeleteFunc(obsolete, c.same)
		if !c.kept() {
			after.Objects = append(after.Objects, c.ref)
		}
		if c.existing != nil && slices.Contains(w.inventory.Applied, digest(c)) {
			after.Applied = append(after.Applied, digest(c))
		} else {
			changed = append(changed, &own[i])
		}
	}
	if changed != nil {
		during := inventory{Objects: slices.Concat(obsolete, after.Objects), Applied: after.Applied}
		if record.existing, err = in.API.saveInventory(ctx, r.Name, during, record.existing); err != nil {
			return result{}, err
		}
	}
	for _, c := range changed {
		if c.existing, err = in.applyObject(ctx, r.Name, *c); err != nil {
			return result{}, fmt.Errorf("%s: %w", c.ref, err)
		}
		after.Applied = append(after.Applied, digest(*c))
	}
	if err := in.API.deleteOwn(ctx, w, obsolete); err != nil {
		return result{}, err
	}
	slices.Sort(after.Applied) // so that a run without changes writes nothing
	if record.existing, err = in.API.saveInventory(ctx, r.Name, after, record.existing); err != nil {
		return result{}, err
	}
	res := result{Checks: checksOf(objects), Watches: d.shared}
	for _, c := range append(own, record) {
		res.Watches = append(res.Watches, watchOwn(c.object, c.existing))
	}
	return res, nil
}

// remove deletes an add-on's objects, and then its inventory. The last result names the objects
// even if someone has just deleted the inventory.
func (in *Installer) remove(ctx context.Context, w owner, last result) error {
	refs := append([]ref{inventoryRef(w.name)}, w.inventory.Objects...)
	for _, watched := range last.Watches {
		if watched.Fingerprint != "" && !slices.Contains(refs, watched.Object) {
			refs = append(refs, watched.Object)
		}
	}
	return in.API.deleteOwn(ctx, w, refs)
}

func (in *Installer) results() (map[string]result, error) {
	results := map[string]result{}
	if err := readJSON(in.ResultFile, &results); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return results, nil
}

func readJSON(file string, v any) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

func writeJSON(file string, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return atomicfile.Write(file, data, 0o600)
}
