package metering_test

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/metering"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// A project of an earlier release holds quota, and has no record.
func TestTidy(t *testing.T) {
	s, now := storetest.Open(t), time.Date(2027, 1, 10, 0, 0, 0, 0, time.UTC)
	base, w := tasks.Base{Store: s, Clock: func() time.Time { return now }}, tasks.NewUserWriter(s)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	expect := func(want float64) {
		t.Helper()
		rows, err := metering.Service{Base: base}.Hours(model.UsageQuery{})
		check(err)
		if len(rows) != 1 || rows[0].Hours != want {
			t.Errorf("got %+v, want %v hours", rows, want)
		}
	}

	p := &model.Project{Meta: model.Meta{ID: "p", Name: "web"}, TenantID: "t"}
	p.ResourceTicket.Usage = []model.QuotaLineItem{{Key: "vm", Value: 3, Unit: model.UnitCount}}
	check(w.Update(t.Context(), func(tx *store.Tx) error { return store.Projects.Put(tx, p) }))
	for range 2 {
		check(metering.Tidy(t.Context(), base, w))
		now = now.Add(time.Hour)
	}
	expect(6)

	check(w.Update(t.Context(), metering.Counting(base.Clock, func(tx *store.Tx) error { return store.Projects.Delete(tx, p.ID) })))
	now = now.AddDate(2, 0, 0)
	check(metering.Tidy(t.Context(), base, w))
	expect(6)

	now = now.AddDate(0, 1, 0)
	check(metering.Tidy(t.Context(), base, w))
	now = now.AddDate(0, -1, 0)
	if rows, _ := (metering.Service{Base: base}).Hours(model.UsageQuery{}); len(rows) > 0 {
		t.Errorf("got %+v, want the record to be deleted", rows)
	}
}
