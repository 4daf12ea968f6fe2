// Package metering records the hours for which projects hold their quota. The transaction that changes a project's usage also
// counts the time since the last change, so no hour is lost or counted twice, and a project that does not change causes no writes.
package metering

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/hours"
	"github.com/pleiad/pleiad/internal/store"
)

// record outlives its project and its tenant, and so has their names.
type record struct {
	ID         string `json:"id"` // of the project
	Name       string `json:"name"`
	TenantID   string `json:"tenantId"`
	TenantName string `json:"tenantName"`
	hours.Account
}

var records = store.NewCollection("usage-hours", store.Schema[record]{ID: func(r *record) string { return r.ID }})

// Counting returns a transaction that also counts the hours of the projects whose usage fn changes.
func Counting(clock func() time.Time, fn func(*store.Tx) error) func(*store.Tx) error {
	return func(tx *store.Tx) error {
		if err := fn(tx); err != nil {
			return err
		}

		changed, err := store.Projects.Replaced(tx)
		if err != nil {
			return err
		}

		for _, p := range changed {
			if slices.Equal(heldBy(p.Old), heldBy(p.New)) {
				continue
			}
			if err := count(tx, p.Old, clock()); err != nil {
				return err
			}
		}
		return nil
	}
}

// heldBy returns nothing for a project that is deleted, or that belongs to a warm pool.
func heldBy(p *model.Project) []model.QuotaLineItem {
	if p == nil || p.TenantID == "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.ResourceTicket.Usage), func(line model.QuotaLineItem) bool { return line.Value == 0 })
}

// count advances a project's record, or begins one.
func count(tx *store.Tx, p *model.Project, now time.Time) error {
	r, err := records.Get(tx, p.ID)
	if errors.Is(err, store.ErrNotFound) {
		r, err = newRecord(tx, p, now)
	}
	if err != nil {
		return err
	}

	r.Account = r.Advance(now, heldBy(p))
	return records.Put(tx, r)
}

func newRecord(r store.Reader, p *model.Project, now time.Time) (*record, error) {
	fresh := &record{ID: p.ID, Name: p.Name, TenantID: p.TenantID, Account: hours.Account{Until: now.UnixMilli()}}
	tenant, err := store.Tenants.Get(r, p.TenantID)
	if err == nil {
		fresh.TenantName = tenant.Name
	}
	return fresh, store.IgnoreNotFound(err)
}

// Tidy begins the records of projects from earlier releases, and deletes those of projects whose last hours are too old.
func Tidy(ctx context.Context, base tasks.Base, w tasks.Writer) error {
	projects, _, err := store.Projects.List(base.Store, store.Query{})
	if err != nil {
		return err
	}

	all, _, err := records.List(base.Store, store.Query{})
	if err != nil {
		return err
	}

	var ids []string
	for _, p := range projects {
		if _, err := records.Get(base.Store, p.ID); err != nil && len(heldBy(p)) > 0 {
			ids = append(ids, p.ID)
		}
	}
	for _, r := range all {
		if _, err := store.Projects.Get(base.Store, r.ID); err != nil && len(r.Advance(base.Clock(), nil).Months) == 0 {
			ids = append(ids, r.ID)
		}
	}

	for _, id := range ids {
		if err := w.UpdateLedgers(ctx, func(tx *store.Tx) error { return tidy(tx, id, base.Clock()) }); err != nil {
			return err
		}
	}
	return nil
}

func tidy(tx *store.Tx, id string, now time.Time) error {
	p, err := store.Projects.Get(tx, id)
	if err == nil {
		return count(tx, p, now)
	}
	if !errors.Is(err, store.ErrNotFound) {
		return err
	}

	r, err := records.Get(tx, id)
	if err != nil || len(r.Advance(now, nil).Months) > 0 {
		return store.IgnoreNotFound(err)
	}
	return records.Delete(tx, id)
}

// Service reads the hours.
type Service struct{ tasks.Base }

// Hours returns the hours up to now, sorted by month, tenant, project and key. The query's months must be as hours.MonthOf writes them.
func (s Service) Hours(q model.UsageQuery) ([]model.UsageHours, error) {
	all, _, err := records.List(s.Store, store.Query{})
	if err != nil {
		return nil, err
	}

	rows, now := []model.UsageHours{}, s.Clock()
	for _, r := range all {
		if !matches(q.TenantID, r.TenantID) || !matches(q.ProjectID, r.ID) {
			continue
		}

		p, err := store.Projects.Get(s.Store, r.ID)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		rows = append(rows, r.rows(r.Advance(now, heldBy(p)), q)...)
	}

	slices.SortFunc(rows, func(a, b model.UsageHours) int {
		return cmp.Or(cmp.Compare(a.Month, b.Month), cmp.Compare(a.TenantName, b.TenantName), cmp.Compare(a.ProjectName, b.ProjectName),
			cmp.Compare(a.ProjectID, b.ProjectID), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Unit, b.Unit))
	})
	return rows, nil
}

func matches(wanted, value string) bool { return wanted == "" || strings.EqualFold(wanted, value) }

func (r *record) rows(a hours.Account, q model.UsageQuery) (rows []model.UsageHours) {
	for month, lines := range a.Months {
		if month < q.From || q.To != "" && month > q.To {
			continue
		}

		for _, line := range lines {
			if matches(q.Key, line.Key) {
				rows = append(rows, model.UsageHours{
					Month: month, TenantID: r.TenantID, TenantName: r.TenantName, ProjectID: r.ID, ProjectName: r.Name,
					Key: line.Key, Unit: line.Unit, Hours: math.Round(line.Value*1000) / 1000,
				})
			}
		}
	}
	return rows
}
