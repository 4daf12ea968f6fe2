package vsphere

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/vmware/govmomi/vapi/tags"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
)

// categories has the tag category for each level of folders. A tag's name is the folder's path,
// such as "tenant/project".
var categories = []string{"pleiad-tenant", "pleiad-project", "pleiad-cluster"}

// tagger maintains tags. They only help people to find VMs, so a failure of the tagging service
// becomes a note in the host's facts and stops nothing.
type tagger struct {
	session *session
	api     *tags.Manager
	failure atomic.Pointer[string]

	// ids has the known tags by name, and the categories by "/" and their name. Finding a name
	// takes a request for each unknown tag. The session's lock "tags" guards it.
	ids map[string]string
}

// try runs f. It retries once, in case the session expired or another replica changed the tags.
func (t *tagger) try(ctx context.Context, f func(context.Context) error) {
	limited, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	var err error
	if t.session.rest.SessionID() == "" || f(limited) != nil {
		err = t.session.locked(limited, "tags", func() error {
			t.ids = nil
			return t.session.loginREST(limited)
		})
		if err == nil {
			err = f(limited)
		}
	}
	if err == nil {
		t.failure.Store(nil)
	} else if ctx.Err() == nil {
		t.failure.Store(new("cannot update the tags in vCenter: " + err.Error()))
	}
}

// attach gives a VM the tags of its folders.
func (t *tagger) attach(ctx context.Context, vm reference, names []string) {
	if len(names) == 0 || len(names) > len(categories) {
		return
	}
	t.try(ctx, func(ctx context.Context) error {
		ids := make([]string, len(names))
		err := t.session.locked(ctx, "tags", func() (err error) {
			for i := 0; i < len(names) && err == nil; i++ {
				ids[i], err = t.ensure(ctx, names[:i+1])
			}
			return err
		})
		if err != nil {
			return err
		}
		return t.api.AttachMultipleTagsToObject(ctx, ids, vm)
	})
}

func (t *tagger) ensure(ctx context.Context, names []string) (string, error) {
	const description = "Managed by Pleiad."
	category, tag, err := t.lookUp(ctx, names)
	if err != nil || tag != "" {
		return tag, err
	}
	if category == "" {
		name := categories[len(names)-1]
		category, err = t.api.CreateCategory(ctx, &tags.Category{
			Name: name, Description: description, Cardinality: "SINGLE", AssociableTypes: []string{"VirtualMachine"},
		})
		if t.ids["/"+name] = category; err != nil {
			return "", err
		}
	}
	name := strings.Join(names, "/")
	t.ids[name], err = t.api.CreateTag(ctx, &tags.Tag{Name: name, Description: description, CategoryID: category})
	return t.ids[name], err
}

// lookUp returns the IDs of a folder's category and tag, or "" for one that does not exist.
func (t *tagger) lookUp(ctx context.Context, names []string) (category, tag string, err error) {
	if t.ids == nil {
		t.ids = map[string]string{}
	}
	key, name := "/"+categories[len(names)-1], strings.Join(names, "/")
	if t.ids[key] == "" {
		all, err := t.api.GetCategories(ctx)
		if err != nil {
			return "", "", err
		}
		for _, c := range all {
			t.ids["/"+c.Name] = c.ID
		}
	}
	if category = t.ids[key]; category == "" || t.ids[name] != "" {
		return category, t.ids[name], nil
	}
	all, err := t.api.ListTagsForCategory(ctx, category)
	known := slices.Collect(maps.Values(t.ids))
	for _, id := range all {
		if t.ids[name] != "" || slices.Contains(known, id) {
			continue
		}
		found, err := t.api.GetTag(ctx, id)
		if err != nil {
			return "", "", err
		}
		t.ids[found.Name] = id
	}
	return category, t.ids[name], err
}

// removeUnused deletes the tag of a folder, unless VMs in another datacenter or folder have it.
// It deletes a category with its last tag.
func (t *tagger) removeUnused(ctx context.Context, names []string) {
	if len(names) == 0 || len(names) > len(categories) {
		return
	}
	t.try(ctx, func(ctx context.Context) error {
		return t.session.locked(ctx, "tags", func() error {
			category, tag, err := t.lookUp(ctx, names)
			if err != nil || category == "" {
				return err
			}
			if tag != "" {
				if used, err := t.isUsed(ctx, tag); used || err != nil {
					return err
				}
				delete(t.ids, strings.Join(names, "/"))
				if err := t.api.DeleteTag(ctx, &tags.Tag{ID: tag}); err != nil {
					return err
				}
			}
			if left, err := t.api.ListTagsForCategory(ctx, category); err != nil || len(left) > 0 {
				return err
			}
			delete(t.ids, "/"+categories[len(names)-1])
			return t.api.DeleteCategory(ctx, &tags.Category{ID: category})
		})
	})
}

// isUsed checks each VM of a tag, because the tagging service learns of deletions late.
func (t *tagger) isUsed(ctx context.Context, tag string) (bool, error) {
	attached, err := t.api.ListAttachedObjects(ctx, tag)
	for _, vm := range attached {
		if err := t.session.get(ctx, vm.Reference(), &mo.ManagedEntity{}, "name"); !is[*types.ManagedObjectNotFound](err) {
			return true, ignore[*types.NoPermission](err)
		}
	}
	return false, err
}
