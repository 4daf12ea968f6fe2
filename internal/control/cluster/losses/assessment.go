package losses

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A loss lists only its first objects, and its text names even fewer.
const (
	maxObjects = 100
	maxNamed   = 8
)

// assessment collects the losses of one transaction. It reads other objects from the cache, where they are as they were before,
// so that the transaction does not grow.
type assessment struct {
	*backups.Core
	tx *store.Tx

	losses []model.Loss
	notes  []string
	// projects are the paths of those that lose something.
	projects       []string
	lastBackupTime int64
	// err is the first failure to read.
	err error
}

// check reports whether err is nil.
func (a *assessment) check(err error) bool {
	a.err = cmp.Or(a.err, err)
	return err == nil
}

// each calls assess for the objects that the transaction has changed. now is nil for one that it has deleted.
func each[T any](a *assessment, c *store.Collection[T], assess func(was, now *T)) {
	all, err := c.Replaced(a.tx)
	a.check(err)
	for _, r := range all {
		assess(r.Old, r.New)
	}
}

// find returns the objects that have a value in an index, or all if index is "", and that match.
func find[T any](a *assessment, c *store.Collection[T], index, value string, match func(*T) bool) []*T {
	all, _, err := c.List(a.Store, store.Query{Index: index, Value: value})
	a.check(err)
	return slices.DeleteFunc(slices.Clone(all), func(v *T) bool { return !match(v) })
}

// things are the objects of a loss.
type things struct {
	objects []model.Entity
	names   []string
}

func one(m model.Meta) things {
	return things{[]model.Entity{{ID: m.ID, Kind: m.Kind}}, []string{m.Name}}
}

func thingsOf[T any](all []*T, meta func(*T) model.Meta) (t things) {
	for _, v := range all {
		m := meta(v)
		t.objects, t.names = append(t.objects, model.Entity{ID: m.ID, Kind: m.Kind}), append(t.names, m.Name)
	}
	return t
}

func (t things) String() string {
	if more := len(t.names) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(t.names[:maxNamed], ", "), more)
	}
	return strings.Join(t.names, ", ")
}

// lose records the loss of something that was not meant to last, or that has copies.
func (a *assessment) lose(t things, format string, args ...any) {
	a.losses = append(a.losses, model.Loss{Text: fmt.Sprintf(format, args...), Objects: t.objects[:min(len(t.objects), maxObjects)]})
}

func (a *assessment) loseData(t things, format string, args ...any) {
	a.lose(t, format, args...)
	a.losses[len(a.losses)-1].Data = true
}

func (a *assessment) note(format string, args ...any) {
	a.notes = append(a.notes, fmt.Sprintf(format, args...))
}

// in records the project that loses something, unless that is already deleted.
func (a *assessment) in(projectID string) {
	p, err := store.Projects.Get(a.Store, projectID)
	if err != nil {
		return
	}
	if t, err := store.Tenants.Get(a.Store, p.TenantID); err == nil && !slices.Contains(a.projects, t.Name+"/"+p.Name) {
		a.projects = append(a.projects, t.Name+"/"+p.Name)
	}
}

func (a *assessment) addTo(p *model.ChangePreview) {
	p.Losses, p.Notes = append(p.Losses, a.losses...), append(p.Notes, a.notes...)
	p.LastBackupTime = cmp.Or(a.lastBackupTime, p.LastBackupTime)
	if len(a.projects) == 1 {
		p.Project = a.projects[0]
	}
}

// age returns the time since a moment in its largest fitting unit, such as "3 hours".
func (a *assessment) age(millis int64) string {
	const day = 24 * time.Hour

	switch d := time.Duration(max(0, a.Now()-millis)) * time.Millisecond; {
	case d < 2*time.Minute:
		return model.Count(int(d/time.Second), "second")
	case d < 2*time.Hour:
		return model.Count(int(d/time.Minute), "minute")
	case d < 2*day:
		return model.Count(int(d/time.Hour), "hour")
	default:
		return model.Count(int(d/day), "day")
	}
}

func timeText(millis int64) string {
	return time.UnixMilli(millis).UTC().Format("2006-01-02 15:04:05 UTC")
}
