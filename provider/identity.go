package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client"
	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// errGone means that a resource's object is known to be deleted. Another object may have its name.
var errGone = errors.New("it has been deleted")

// planOwn plans for the very object of a state, and gives the state that object's present name.
// Like soundPlan, it can return a plan together with an error.
func (r objectResource) planOwn(ctx context.Context, state attributes, mode api.FileMode) (*change, error) {
	c, err := r.soundPlan(ctx, state, mode)
	if c == nil || r.isOwn(c, state) {
		return c, err
	}

	if err := r.follow(ctx, state, c.document.Key()); err != nil {
		return nil, err
	}

	c, err = r.soundPlan(ctx, state, mode)
	if err == nil && !r.isOwn(c, state) {
		return nil, fmt.Errorf("another object has the name of %s; delete one of them, because the provider changes an object by its name", state.text(attrObjectID))
	}
	return c, err
}

func (r objectResource) isOwn(c *change, state attributes) bool {
	id := state.text(attrObjectID)
	return r.isSetting() || id == "" || c.ObjectID == id
}

// follow looks an object up by its id, and notes a new name in its state.
func (r objectResource) follow(ctx context.Context, state attributes, key manifest.Key) error {
	id := state.text(attrObjectID)
	found, err := r.export(ctx, r.kind, "objectId", id)
	switch {
	case err != nil:
		return err
	case found == nil:
		return r.explainAbsence(ctx, key, id)
	case strings.EqualFold(found.Path, key.Path()):
	case r.kind == manifest.KindImage: // new content has taken its name, and is the same resource
		state[attrObjectID] = text("")
	default:
		state[attrName], state[attrID] = text(manifest.KeyAt(r.kind, found.Path).Name), text(found.Path)
	}
	return nil
}

// export returns the one object that a filter chooses, or nil if the user sees none.
func (p *pleiad) export(ctx context.Context, kind manifest.Kind, field, value string) (*api.ExportedDocument, error) {
	all, err := p.client.Files.Export(ctx, client.Filter{Field: "kind", Value: string(kind)}, client.Filter{Field: field, Value: value})
	if err != nil || len(all.Documents) == 0 {
		return nil, err
	}
	return &all.Documents[0], nil
}

// explainAbsence returns errGone if the user would see an object that the server does not show. The server gives
// the same answer for an object that is deleted and for one that is hidden. key may have only a kind.
func (p *pleiad) explainAbsence(ctx context.Context, key manifest.Key, id string) error {
	for _, around := range containersOf(key) {
		switch sees, err := p.seesAllIn(ctx, around, key.Kind); {
		case err != nil:
			return err
		case sees:
			p.gone.Store(id, true)
			return errGone
		}
	}

	return fmt.Errorf(`%s %s has been deleted, or you no longer have a role on it; `+
		`ask an owner for the role, or remove the resource with "state rm" if the object is gone`, key.Kind.Noun(), cmp.Or(key.Path(), id))
}

// containersOf returns the objects whose roles apply to an object, the innermost first.
func containersOf(key manifest.Key) (all []manifest.Key) {
	if key.In != "" && key.Kind != manifest.KindFlavor {
		names := strings.Split(key.In, "/")
		kinds := []manifest.Kind{manifest.KindTenant, manifest.KindProject, manifest.KindCluster}
		for n := min(len(names), len(kinds)); n > 0; n-- {
			all = append(all, manifest.KeyAt(kinds[n-1], strings.Join(names[:n], "/")))
		}
	}
	return append(all, manifest.Key{Kind: manifest.KindInstallation})
}

// seesAllIn reports whether the user may view all objects of a kind that a container has.
func (p *pleiad) seesAllIn(ctx context.Context, container manifest.Key, kind manifest.Kind) (bool, error) {
	found, err := p.export(ctx, container.Kind, "name", container.Path())
	if found == nil {
		return false, err
	}
	if kind != manifest.KindWebhook || container.Kind == manifest.KindInstallation {
		return true, nil
	}

	// Only owners see webhooks.
	decision, err := p.client.Auth.CanI(ctx, "grant", api.Entity{Kind: container.Kind.Noun(), ID: found.ObjectID})
	return err == nil && decision.Allowed, err
}
