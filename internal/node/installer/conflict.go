package installer

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// maxNamed limits the objects that a message names.
const maxNamed = 10

// claimed is an object that the add-on may apply.
type claimed struct {
	object
	existing *live // nil if there is none
}

// conflict is an object of someone else that keeps an add-on from being installed.
type conflict struct {
	watch
	// lack is set if the add-on could share the object, and says what the user must do for that.
	lack string
}

// division sorts the objects of an add-on by who owns their names in the cluster.
type division struct {
	claimed []claimed
	// shared are users' namespaces and definitions, which the add-on uses as they are.
	shared    []watch
	conflicts []conflict
}

// divide changes nothing in the cluster.
func (w owner) divide(ctx context.Context, s *survey, objects []object) (d division, err error) {
	for _, o := range objects {
		l, err := s.find(ctx, o.ref)
		if err != nil {
			return d, err
		}
		if l == nil || w.owns(o.ref, l) {
			d.claimed = append(d.claimed, claimed{o, l})
			continue
		}
		c := conflict{watch: watch{Object: o.ref, Obstacle: l.identity()}}
		switch {
		case o.Kind == "Namespace":
			c.lack = missingLabels(o, l)
		case isDefinition(o.ref, o.annotations):
			if c.lack, err = s.api.missingVersion(ctx, o, objects); err != nil {
				return d, err
			}
		default:
			d.conflicts = append(d.conflicts, c)
			continue
		}
		if c.lack == "" {
			d.shared = append(d.shared, watch{Object: o.ref})
		} else {
			d.conflicts = append(d.conflicts, c)
		}
	}
	return d, nil
}

// missingLabels tells the user which labels of the manifest a namespace needs, or returns "".
func missingLabels(o object, l *live) string {
	var missing []string
	for _, key := range slices.Sorted(maps.Keys(o.labels)) {
		if l.Metadata.Labels[key] != o.labels[key] {
			missing = append(missing, key+"="+o.labels[key])
		}
	}
	if missing == nil {
		return ""
	}
	return fmt.Sprintf("label %s with %s", o.ref, strings.Join(missing, " "))
}

// missingVersion tells the user which version of a type the objects need, or returns "" if the
// cluster serves it.
func (a *API) missingVersion(ctx context.Context, definition object, objects []object) (string, error) {
	var defined struct {
		Spec struct {
			Group string
			Names struct{ Kind string }
		}
	}
	if err := json.Unmarshal(definition.content, &defined); err != nil {
		return "", fmt.Errorf("%s: %w", definition.ref, err)
	}
	for _, o := range objects {
		if o.Kind != defined.Spec.Names.Kind || path.Dir(o.APIVersion) != defined.Spec.Group {
			continue
		}
		if _, err := a.resource(ctx, o.prefix(), o.Kind); isNotFound(err) {
			return fmt.Sprintf("upgrade %s to serve %s", definition.ref, o.APIVersion), nil
		} else if err != nil {
			return "", err
		}
	}
	return "", nil
}

// refusal returns the result for an add-on with conflicts.
func (d division) refusal() (res result) {
	var taken, actions []string
	for _, c := range d.conflicts {
		res.Watches = append(res.Watches, c.watch)
		if c.lack == "" {
			taken = append(taken, c.Object.String())
		} else {
			actions = append(actions, c.lack)
		}
	}
	if taken != nil {
		actions = slices.Insert(actions, 0, "delete or rename "+enumerate(taken))
	}
	res.Error = model.ClipBytes("the add-on would change objects that it did not create; disable it, or "+strings.Join(actions, ", and "), maxMessage)
	return res
}

func enumerate(items []string) string {
	if len(items) > maxNamed {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:maxNamed], ", "), len(items)-maxNamed)
	}
	return strings.Join(items, ", ")
}

// maxMessage limits the bytes of a message, because all results must fit into one report.
const maxMessage = 900
