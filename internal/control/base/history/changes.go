package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/option"
	"github.com/pleiad/pleiad/internal/store"
)

// PutTask stores a new task, and notes in it what the transaction has changed in the task's cluster.
// more describes what the cluster's record does not show.
func PutTask(tx *store.Tx, t *model.Task, more ...string) error {
	replaced, err := store.Clusters.Replaced(tx)
	if err != nil {
		return err
	}

	changes := slices.Clone(more)
	for _, r := range replaced {
		if r.New != nil && r.New.ID == t.Entity.ID {
			changes = append(changes, differences(tx, r.Old, r.New)...)
		}
	}

	Describe(t, changes...)
	return store.Tasks.Put(tx, t)
}

// Describe notes in a new task what it changes.
func Describe(t *model.Task, changes ...string) {
	if len(changes) == 0 {
		return
	}

	first := &t.Steps[0]
	if first.Options == nil {
		first.Options = map[string]string{}
	}
	first.Options[model.OptionChange] = strings.Join(changes, ", ")
}

// differences compares what users choose for a cluster as a whole. The operations on its settings and pools describe themselves.
func differences(r store.Reader, before, after *model.Cluster) (changes []string) {
	note := func(what, was, is string) {
		if was != is {
			changes = append(changes, fmt.Sprintf("%s from %s to %s", what, cmp.Or(model.Clip(was), "off"), cmp.Or(model.Clip(is), "off")))
		}
	}

	if before.ImageID != after.ImageID {
		note("image", imageName(r, before.ImageID), imageName(r, after.ImageID))
	}
	for _, o := range option.All {
		note(strings.ReplaceAll(o.Flag, "-", " "), o.Text(before), o.Text(after))
	}

	was, is := before.BackupSchedule, after.BackupSchedule
	note("scheduled backups", onText(!was.Disabled), onText(!is.Disabled))
	note("interval", intervalText(was.Interval()), intervalText(is.Interval()))
	note("backups to keep", strconv.Itoa(was.Kept()), strconv.Itoa(is.Kept()))
	note("backups of volumes", onText(!was.SkipVolumes), onText(!is.SkipVolumes))
	if was.RetentionMinutes != is.RetentionMinutes {
		note("retention", intervalText(before.LogRetention()), intervalText(after.LogRetention()))
	}
	if was.TestIntervalMinutes != is.TestIntervalMinutes || was.SkipTests != is.SkipTests {
		note("restore tests", intervalText(before.RestoreTestInterval()), intervalText(after.RestoreTestInterval()))
	}

	changes = append(changes, addOnChanges(before, after)...)
	return append(changes, memberChanges("granted ", "revoked ", grants(before), grants(after))...)
}

func imageName(r store.Reader, id string) string {
	if image, err := store.Images.Get(r, id); err == nil {
		return image.Name
	}
	return id
}

func onText(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func intervalText(d time.Duration) string {
	if d == 0 {
		return "off"
	}
	return input.DurationText(d)
}

// addOnChanges names the values that differ, but does not show them, because they may be secrets.
func addOnChanges(before, after *model.Cluster) []string {
	was, is := enabledAddOns(before), enabledAddOns(after)
	changes := memberChanges("enabled ", "disabled ", slices.Sorted(maps.Keys(was)), slices.Sorted(maps.Keys(is)))

	for _, addOn := range slices.Sorted(maps.Keys(is)) {
		names := slices.AppendSeq(slices.Collect(maps.Keys(was[addOn])), maps.Keys(is[addOn]))
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			if was[addOn][name] != is[addOn][name] {
				changes = append(changes, "set "+addOn+"."+name)
			}
		}
	}
	return changes
}

// enabledAddOns returns the values of each add-on.
func enabledAddOns(cl *model.Cluster) map[string]map[string]string {
	enabled := map[string]map[string]string{}
	for _, a := range cl.AddOns {
		if !a.Removing {
			enabled[a.Name] = a.Values
		}
	}
	return enabled
}

func grants(cl *model.Cluster) (all []string) {
	for _, b := range cl.RoleBindings {
		for _, role := range b.Roles {
			all = append(all, fmt.Sprintf("the role %s for %s", role, b.Principal))
		}
	}
	return all
}

// memberChanges puts a verb before each member that only one of two sets has.
func memberChanges(added, removed string, before, after []string) (changes []string) {
	for _, member := range after {
		if !slices.Contains(before, member) {
			changes = append(changes, added+member)
		}
	}
	for _, member := range before {
		if !slices.Contains(after, member) {
			changes = append(changes, removed+member)
		}
	}
	return changes
}
