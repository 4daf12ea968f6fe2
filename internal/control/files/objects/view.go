// Package objects translates between documents and stored objects. It describes an object as a document, and
// chooses the request of the API that takes an object one step closer to a document. It only reads.
package objects

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// View is the store as one user sees it.
type View struct {
	// Types also has the store.
	deployment.Types
	// Require returns an error unless the user has a permission on an object.
	Require func(policy.Permission, model.Entity) error
}

// System is the entity of the installation.
var System = model.Entity{Kind: policy.System, ID: deployment.ID}

// May reports whether the user has a permission on an object.
func (v View) May(p policy.Permission, e model.Entity) bool { return v.Require(p, e) == nil }

// get returns an empty object for an unknown id. Reading the cache has no other errors.
func get[T any](v View, c *store.Collection[T], id string) *T {
	if id == "" {
		return new(T)
	}
	found, _ := c.Get(v.Store, id)
	return cmp.Or(found, new(T))
}

// listed returns the objects that an index has under a value.
func listed[T any](v View, c *store.Collection[T], index, value string) []*T {
	all, _, _ := c.List(v.Store, store.Query{Index: index, Value: value}) // fails only for an unknown index
	return all
}

// named returns the object whose unique name consists of these parts, if there is one.
func named[T any](v View, c *store.Collection[T], parts ...string) []*T {
	found, err := c.FindName(v.Store, store.Key(parts...))
	if err != nil {
		return nil
	}
	return []*T{found}
}

// find returns the object with a key that the user may find, or nil. If several share it, id can choose one.
func (v View) find(key manifest.Key, id string) (object, error) {
	all := slices.DeleteFunc(nouns[key.Kind].candidates(v, key), func(o object) bool {
		own := o.key()
		return own.Kind == "" || !strings.EqualFold(own.Name, key.Name) || !strings.EqualFold(own.In, key.In) || !v.May(policy.Find, o.entity())
	})
	all = preferring(all, func(o object) bool { return o.key().Name == key.Name })
	all = preferring(all, func(o object) bool { return o.entity().ID == id })
	switch len(all) {
	case 0:
		return nil, nil
	case 1:
		return all[0], nil
	}
	return nil, model.Errorf(model.CodeNameTaken, "%s exists %d times", key, len(all)).WithAction("delete the others, because files tell objects apart only by name")
}

// preferring returns the objects that match, or else all.
func preferring(all []object, match func(object) bool) []object {
	if len(all) > 1 && slices.ContainsFunc(all, match) {
		return slices.DeleteFunc(all, func(o object) bool { return !match(o) })
	}
	return all
}

// ID returns the id of the object at a path, or "".
func (v View) ID(k manifest.Kind, path string) string {
	if path == "" {
		return ""
	}
	if found, _ := v.find(manifest.KeyAt(k, path), ""); found != nil { // checkReference reports the error
		return found.entity().ID
	}
	return ""
}

func (v View) ids(k manifest.Kind, paths []string) (ids []string) {
	for _, path := range paths {
		ids = append(ids, v.ID(k, path))
	}
	return ids
}

// Path returns the path of the object with an id, or "" unless the user may find it.
func (v View) Path(k manifest.Kind, id string) string {
	if found := nouns[k].withID(v, id); found != nil && v.May(policy.Find, found.entity()) {
		return found.key().Path()
	}
	return ""
}

func (v View) paths(k manifest.Kind, ids []string) (paths []string) {
	for _, id := range ids {
		paths = append(paths, v.Path(k, id))
	}
	return paths
}

// keyIn returns the key of an object in a project. Those of warm pools have none.
func (v View) keyIn(k manifest.Kind, projectID, name string) manifest.Key {
	project := projectKey(v, get(v, store.Projects, projectID))
	if project.Kind == "" {
		return manifest.Key{}
	}
	return manifest.Key{Kind: k, In: project.Path(), Name: name}
}

// checkReference returns the same error for an object that does not exist, and for one that the user may not find.
func (v View) checkReference(r manifest.Reference) error {
	field := strings.Join(r.Path, ".")
	switch found, err := v.find(r.To, ""); {
	case err != nil:
		return model.AsError(err).With("field", field)
	case found != nil:
		return nil
	}
	missing := model.Errorf(model.CodeNotFound, "there is no %s, or you have no role on it", r.To).With("field", field).With(manifest.MissingKey, r.To.Folded())
	var known []string
	for _, o := range nouns[r.To.Kind].all(v) {
		if key := o.key(); strings.EqualFold(key.In, r.To.In) && v.May(policy.Find, o.entity()) {
			known = append(known, key.Name)
		}
	}
	if meant, found := input.Closest(r.To.Name, known); found {
		return missing.WithAction("did you mean %s?", meant)
	}
	return missing.WithAction("correct the name, or add a document of kind %s", r.To.Kind)
}

// projectPath returns where the API has a project.
func (v View) projectPath(project string) string {
	return "/projects/" + v.ID(manifest.KindProject, project)
}
