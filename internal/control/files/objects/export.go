package objects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Selection chooses objects. Empty fields choose all.
type Selection struct {
	Kind     manifest.Kind
	Name, ID string
	// In is the path of a tenant or a project. It chooses that, and all that it has.
	In string
}

func (s Selection) has(key manifest.Key) bool {
	path := key.In
	if key.Kind == manifest.KindTenant || key.Kind == manifest.KindProject {
		path = key.Path()
	}
	inside := key.Kind != manifest.KindFlavor && strings.HasPrefix(strings.ToLower(path+"/"), strings.ToLower(s.In+"/"))
	hasName := strings.EqualFold(s.Name, key.Name) || strings.EqualFold(s.Name, key.Path())
	return (s.In == "" || inside) && (s.Name == "" || hasName)
}

// Export describes the selected objects that the user may view.
func (v View) Export(s Selection) (model.FileExport, error) {
	selected := map[manifest.Key][]object{}
	for _, k := range manifest.Kinds {
		if cmp.Or(s.Kind, k) != k {
			continue
		}
		for _, o := range nouns[k].all(v) {
			if s.ID != "" && s.ID != o.entity().ID {
				continue
			}
			if key := o.key(); key.Kind != "" && s.has(key) && v.May(policy.View, o.entity()) {
				selected[key] = append(selected[key], o)
			}
		}
	}
	export := model.FileExport{Documents: []model.ExportedDocument{}}
	for _, key := range slices.SortedFunc(maps.Keys(selected), manifest.Key.Compare) {
		switch all := selected[key]; {
		case len(all) > 1:
			export.Warnings = append(export.Warnings, fmt.Sprintf("%s is left out, because %d objects have that name", key, len(all)))
		case key.Kind == manifest.KindImage && key.In != "":
			export.Warnings = append(export.Warnings, fmt.Sprintf("%s is left out, because it was made from a VM", key))
		default:
			text, err := manifest.Write(all[0].export())
			if err != nil {
				return export, err
			}
			export.Documents = append(export.Documents, model.ExportedDocument{Kind: string(key.Kind), Path: key.Path(), ObjectID: all[0].entity().ID, YAML: text})
		}
	}
	return export, nil
}
