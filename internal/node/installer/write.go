package installer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"time"
)

// applyObject creates or updates an object, and returns it. It retries after temporary errors.
func (in *Installer) applyObject(ctx context.Context, addOn string, c claimed) (l *live, err error) {
	err = retry(ctx, in.Patience, isTemporary, func() error {
		l, err = in.API.write(ctx, addOn, c)
		return err
	})
	return l, err
}

// retry calls try until its error is not temporary, or patience has run out.
func retry(ctx context.Context, patience time.Duration, temporary func(error) bool, try func() error) error {
	deadline := time.Now().Add(patience)
	for {
		err := try()
		if !temporary(err) || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return err
		}
	}
}

// write applies an object. It replaces one that others have edited so that the manifest no longer
// merges with it, such as a Service with another port of the same name.
func (a *API) write(ctx context.Context, addOn string, c claimed) (*live, error) {
	d, err := a.prepare(ctx, addOn, c)
	if err != nil {
		return nil, err
	}
	l, err := a.applyOver(ctx, c.ref, d, c.existing)
	replaceable := c.existing != nil && len(c.existing.edits()) > 0 && !c.kept()
	if !hasCode(err, http.StatusUnprocessableEntity) || !replaceable || !a.couldCreate(ctx, c.ref, d) {
		return l, err
	}
	if err := a.delete(ctx, c.ref, c.existing.Metadata.UID); err != nil {
		return nil, err
	}
	return a.applyOver(ctx, c.ref, d, nil)
}

// applyOver applies a document. It fails if someone else has taken the object's name since it was
// read. existing is nil if there was no object.
func (a *API) applyOver(ctx context.Context, r ref, d document, existing *live) (*live, error) {
	// The API server ignores the resource version when it creates an object, and no object has this one.
	key, value := "resourceVersion", "1"
	if existing != nil {
		key, value = "uid", existing.Metadata.UID
	}
	metadata := d.ensure("metadata")
	metadata[key] = value
	defer delete(metadata, key)
	content, err := json.Marshal(d)
	if err != nil {
		return nil, err
	}
	return a.apply(ctx, r, content)
}

// couldCreate reports whether only the existing object keeps a document from being created. The
// API server validates and admits an object before it looks at the name.
func (a *API) couldCreate(ctx context.Context, r ref, d document) bool {
	content, err := json.Marshal(d)
	if err != nil {
		return false
	}
	target, err := a.objectPath(ctx, r)
	if err != nil {
		return false
	}
	return hasCode(a.do(ctx, http.MethodPost, path.Dir(target)+"?dryRun=All", content, &struct{}{}), http.StatusConflict)
}

// deleteOwn deletes those of the objects that belong to the add-on, the last one first.
func (a *API) deleteOwn(ctx context.Context, w owner, refs []ref) error {
	for _, r := range slices.Backward(refs) {
		l, err := a.find(ctx, r)
		if err != nil {
			return err
		}
		if l == nil || !w.owns(r, l) || isKept(r, l.Metadata.Annotations) {
			continue
		}
		if err := a.delete(ctx, r, l.Metadata.UID); err != nil {
			return fmt.Errorf("delete %s: %w", r, err)
		}
	}
	return nil
}
