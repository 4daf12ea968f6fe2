package sets

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// family decides which of the records with a set's name belong to the files of a plan. Two tenants may choose the
// same name, and a build machine may have one repository after the other at the same path. So a set passes an id on
// from one apply to the next, by the objects that the two have in common.
type family struct {
	// described has the folded keys of the documents, and tenants the ids of the tenants of their objects.
	described, tenants map[string]bool
	// outsideTenants is set if a document describes an object of the operators.
	outsideTenants bool
	user           string
	unnamed        bool

	// ids and users come from the records that certainly belong to the files.
	ids, users []string
}

// tenantOf returns the name of the tenant that manages an object, or "" if the operators do.
func tenantOf(key manifest.Key) string {
	if key.Kind == manifest.KindFlavor || key.Kind == manifest.KindQuota {
		return ""
	}
	tenant, _, _ := strings.Cut(key.In, "/")
	return tenant
}

func (p *planner) familyOf(user string, items []*item, records []*applied.Record) *family {
	f := &family{described: map[string]bool{}, tenants: map[string]bool{}, user: user, users: []string{user}}
	f.unnamed = p.set.Layout != nil && p.set.Layout.Unnamed

	names := map[string]bool{}
	for _, it := range items {
		f.described[it.document.Key().Folded()] = true
		names[tenantOf(it.document.Key())] = true
	}
	f.outsideTenants = names[""]
	for name := range names {
		if id := p.view.ID(manifest.KindTenant, name); id != "" {
			f.tenants[id] = true
		}
	}

	for _, r := range records {
		if f.described[r.ID] || !f.unnamed && r.User == user && f.isNear(r) {
			f.ids, f.users = append(f.ids, r.Origin.Family), append(f.users, r.User)
		}
	}
	f.ids = slices.Compact(slices.Sorted(slices.Values(f.ids)))
	f.users = slices.Compact(slices.Sorted(slices.Values(f.users)))
	return f
}

// isNear reports whether the files describe other objects of a record's tenant, or else of the operators.
func (f *family) isNear(r *applied.Record) bool {
	return f.tenants[r.TenantID] || r.TenantID == "" && f.outsideTenants
}

// has reports whether an earlier version of the files has made a record.
func (f *family) has(r *applied.Record) bool {
	isPlausible := r.Origin.Family != "" || f.isNear(r) || slices.Contains(f.users, r.User) // sets without an id all look alike
	return slices.Contains(f.ids, r.Origin.Family) && isPlausible
}

// id returns the one that the records of the files get.
func (f *family) id() string {
	if len(f.ids) > 0 {
		return f.ids[0]
	}
	return objects.Digest(f.described)
}

func checkLayout(set model.FileSet) error {
	if set.Layout != nil && len(set.Layout.Files) != len(set.Documents) {
		return model.Errorf(model.CodeInvalidEntity, "layout.files has %d entries for %d documents", len(set.Layout.Files), len(set.Documents)).
			WithAction("name a file for each document, or omit layout")
	}
	return nil
}
