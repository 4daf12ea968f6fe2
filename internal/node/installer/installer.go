// Package installer applies the manifests of add-ons to a Kubernetes cluster, deletes the objects
// that they no longer have, and checks their health. It runs on the cluster's leader, and can be
// interrupted and repeated at any point.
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

	"github.com/pleiad/pleiad/internal/addon"
	"github.com/pleiad/pleiad/internal/atomicfile"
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
	Checks []check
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
		res := result{Status: addon.Status{Revision: r.Revision}}
		switch {
		case r.Remove:
			err = in.remove(ctx, r.Name, installed[r.Name])
		case r.Facts != nil:
			res.Checks, err = in.install(ctx, r, installed[r.Name])
		default:
			continue
		}
		if err != nil {
			res.Error = fmt.Sprintf("%.400s", err) // all results must fit into one report
			errs = append(errs, fmt.Errorf("%s: %w", r.Name, err))
		}
		results[r.Name] = res
		errs = append(errs, writeJSON(in.ResultFile, results))
	}
	return errors.Join(errs...)
}

func (in *Installer) install(ctx context.Context, r addon.Request, before inventory) ([]check, error) {
	objects, err := render(in.AddOns, r.Name, *r.Facts)
	if err != nil {
		return nil, err
	}
	var during, after inventory
	var changed []object
	obsolete := slices.Clone(before.Objects)
	for _, o := range objects {
		obsolete = slices.DeleteFunc(obsolete, o.same)
		if !o.kept() {
			after.Objects = append(after.Objects, o.ref)
		}
		digest := fmt.Sprintf("%.16x-%d", sha256.Sum256(o.content), r.Refresh)
		after.Applied = append(after.Applied, digest)
		if slices.Contains(before.Applied, digest) {
			during.Applied = append(during.Applied, digest)
		} else {
			changed = append(changed, o)
		}
	}
	if len(changed) == 0 && len(obsolete) == 0 {
		return checksOf(objects), nil
	}
	during.Objects = slices.Concat(obsolete, after.Objects)
	if err := in.API.saveInventory(ctx, r.Name, during); err != nil {
		return nil, err
	}
	for _, o := range changed {
		if err := in.applyObject(ctx, o); err != nil {
			return nil, fmt.Errorf("%s: %w", o.ref, err)
		}
	}
	if err := in.deleteAll(ctx, obsolete); err != nil {
		return nil, err
	}
	return checksOf(objects), in.API.saveInventory(ctx, r.Name, after)
}

func (in *Installer) remove(ctx context.Context, name string, inv inventory) error {
	inv.Applied = nil // the add-on may be enabled again before all its objects are gone
	if err := in.API.saveInventory(ctx, name, inv); err != nil {
		return err
	}
	return in.deleteAll(ctx, append([]ref{inventoryRef(name)}, inv.Objects...))
}

func (in *Installer) applyObject(ctx context.Context, o object) error {
	deadline := time.Now().Add(in.Patience)
	for {
		content, err := in.API.adaptClaim(ctx, o)
		if err == nil {
			err = in.API.apply(ctx, o.ref, content)
		}
		if !isTemporary(err) || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return err
		}
	}
}

// deleteAll deletes objects, the last one first.
func (in *Installer) deleteAll(ctx context.Context, refs []ref) error {
	for _, r := range slices.Backward(refs) {
		if err := in.API.delete(ctx, r); err != nil {
			return fmt.Errorf("delete %s: %w", r, err)
		}
	}
	return nil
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
