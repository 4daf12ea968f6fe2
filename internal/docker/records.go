package docker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/solo"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/store"
)

// The records of the endpoint. Names are unique in a project.
var (
	containers = newCollection("docker-containers", func(c *spec.Container) (string, string, string) { return c.MachineID, c.ProjectID, c.Name })
	networks   = newCollection("docker-networks", func(n *spec.Network) (string, string, string) { return n.ID, n.ProjectID, n.Name })
	volumes    = newCollection("docker-volumes", func(v *spec.Volume) (string, string, string) { return v.DiskID, v.ProjectID, v.Name })
)

func newCollection[T any](name string, keys func(*T) (id, projectID, name string)) *store.Collection[T] {
	return store.NewCollection(name, store.Schema[T]{
		ID: func(v *T) string {
			id, _, _ := keys(v)
			return id
		},
		Unique: map[string]func(*T) string{"name": func(v *T) string {
			_, projectID, name := keys(v)
			return store.Key(projectID, name)
		}},
		Index: map[string]func(*T) []string{"projectId": func(v *T) []string {
			_, projectID, _ := keys(v)
			return []string{projectID}
		}},
	})
}

// inProject lists a project's records. The caller may change the slice, but not its elements.
func inProject[T any](r store.Reader, of *store.Collection[T], projectID string) []*T {
	all, _, _ := of.List(r, store.Query{Index: "projectId", Value: projectID}) // fails only for an unknown index
	return slices.Clone(all)
}

// named returns the record with a name, or nil.
func named[T any](r store.Reader, of *store.Collection[T], projectID, name string) *T {
	v, _ := of.Find(r, "name", store.Key(projectID, name))
	return v
}

// pick returns the object with an id, else the one with a name, else the only one whose id starts with the text.
func pick[T any](all []T, noun, text string, keys func(T) (id, name string)) (found T, _ error) {
	tests := []func(id, name string) bool{
		func(id, _ string) bool { return id == text },
		func(_, name string) bool { return name == text },
		func(id, _ string) bool { return text != "" && strings.HasPrefix(id, text) },
	}
	for _, test := range tests {
		switch matches := slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !test(keys(v)) }); len(matches) {
		case 0:
		case 1:
			return matches[0], nil
		default:
			return found, spec.Invalid("the ids of %d %ss start with %s", len(matches), noun, text).WithAction("give more of the id")
		}
	}
	return found, spec.NotFound(noun, text)
}

// members returns the records of a project whose machines exist.
func members(r store.Reader, projectID string) (all []spec.Member) {
	for _, c := range inProject(r, containers, projectID) {
		if v, err := store.VMs.Get(r, c.MachineID); err == nil && !v.Deleting {
			all = append(all, spec.Member{Container: c, Interface: v.Networks[0]})
		}
	}
	return all
}

// created returns the containers that users can see, the newest first.
func created(r store.Reader, projectID string) []spec.Member {
	all := slices.DeleteFunc(members(r, projectID), func(m spec.Member) bool { return m.ID == "" })
	slices.SortFunc(all, func(a, b spec.Member) int { return cmp.Compare(b.CreatedTime, a.CreatedTime) })
	return all
}

func findContainer(r store.Reader, projectID, text string) (spec.Member, error) {
	return pick(created(r, projectID), "container", strings.TrimPrefix(text, "/"), func(m spec.Member) (string, string) { return m.ID, m.Name })
}

// edit changes the record of a machine.
func edit(ctx context.Context, w tasks.Writer, machineID string, change func(*store.Tx, *spec.Container) error) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		c, err := containers.Get(tx, machineID)
		if errors.Is(err, store.ErrNotFound) {
			return spec.Conflict("the container has just been removed")
		} else if err != nil {
			return err
		}
		if err := change(tx, c); err != nil {
			return err
		}
		return containers.Put(tx, c)
	})
}

// discard deletes the record of a machine, and has the machine deleted.
func discard(tx *store.Tx, machineID string) error {
	if err := solo.Delete(tx, machineID); err != nil {
		return err
	}
	return store.IgnoreNotFound(containers.Delete(tx, machineID))
}

// alongWith is a writer that adds a change to each transaction.
type alongWith struct {
	writer tasks.Writer
	also   func(*store.Tx) error
}

func (w alongWith) Update(ctx context.Context, fn func(*store.Tx) error) error {
	return w.UpdateLedgers(ctx, fn)
}

func (w alongWith) UpdateLedgers(ctx context.Context, fn func(*store.Tx) error) error {
	return w.writer.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if err := fn(tx); err != nil {
			return err
		}
		return w.also(tx)
	})
}
