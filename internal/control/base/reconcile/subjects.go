package reconcile

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// subject is a type of object whose conditions can show a Failure. The status of the system lists all failures.
type subject interface {
	// conditions returns nil if the collection has no such object.
	conditions(r store.Reader, id string) []model.Condition
	// show makes the object's conditions match its failures. It does nothing if the collection has no such object.
	show(tx *store.Tx, id string, failures []*Failure) error
}

var subjects = []subject{
	conditioned[model.Cluster]{store.Clusters, func(c *model.Cluster) *[]model.Condition { return &c.Conditions }},
	conditioned[model.VM]{store.VMs, func(v *model.VM) *[]model.Condition { return &v.Conditions }},
	conditioned[model.Host]{store.Hosts, func(h *model.Host) *[]model.Condition { return &h.Conditions }},
	conditioned[model.Disk]{store.Disks, func(d *model.Disk) *[]model.Condition { return &d.Conditions }},
	conditioned[model.Image]{store.Images, func(i *model.Image) *[]model.Condition { return &i.Conditions }},
	conditioned[model.WarmPool]{store.WarmPools, func(p *model.WarmPool) *[]model.Condition { return &p.Conditions }},
}

type conditioned[T any] struct {
	collection *store.Collection[T]
	field      func(*T) *[]model.Condition
}

func (c conditioned[T]) conditions(r store.Reader, id string) []model.Condition {
	object, err := c.collection.Get(r, id)
	if err != nil {
		return nil
	}
	return *c.field(object)
}

func (c conditioned[T]) show(tx *store.Tx, id string, failures []*Failure) error {
	object, err := c.collection.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	conditions := c.field(object)
	shown := progressCondition(*conditions, failures)
	switch {
	case shown == model.ConditionOf(*conditions, model.ConditionProgressing):
		return nil
	case shown.Type == "":
		*conditions = model.WithoutCondition(*conditions, model.ConditionProgressing)
	default:
		*conditions = append(model.WithoutCondition(*conditions, model.ConditionProgressing), shown)
	}
	return c.collection.Put(tx, object)
}

// progressCondition describes the oldest failure that no other condition names. It is zero if there is none.
func progressCondition(conditions []model.Condition, failures []*Failure) model.Condition {
	unnamed := slices.DeleteFunc(slices.Clone(failures), func(f *Failure) bool {
		return slices.ContainsFunc(conditions, func(c model.Condition) bool {
			return c.Type != model.ConditionProgressing && c.Status == "False" && strings.Contains(c.Message, f.Cause.Message)
		})
	})
	if len(unnamed) == 0 {
		return model.Condition{}
	}

	f := slices.MinFunc(unnamed, func(a, b *Failure) int { return cmp.Compare(a.Since, b.Since) })
	return model.Condition{
		Type: model.ConditionProgressing, Status: "False", Time: f.Since,
		Reason: string(f.Cause.Code), Message: f.String(), Action: f.Cause.Action,
	}
}

// showFailures updates the conditions of the objects with these ids.
func showFailures(tx *store.Tx, ids []string) error {
	for _, id := range ids {
		failures, _, err := Failures.List(tx, store.Query{Index: "subject", Value: id})
		if err != nil {
			return err
		}

		for _, s := range subjects {
			err = errors.Join(err, s.show(tx, id, failures))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// showsFormerFailure reports whether an object has the condition without a record, as after the undo of its deletion.
func showsFormerFailure(r store.Reader, id string) bool {
	shows := func(s subject) bool {
		return model.ConditionOf(s.conditions(r, id), model.ConditionProgressing).Type != ""
	}
	if !slices.ContainsFunc(subjects, shows) {
		return false
	}

	recorded, err := Failures.Count(r, store.Query{Index: "subject", Value: id})
	return err == nil && recorded == 0
}
