package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// listing is how people see a list of a noun's objects. Scripts get the noun's columns, which never change.
type listing[T any] struct {
	// columns have the most important first, because a narrow terminal hides the last ones. A column with long
	// texts comes last. If it is nil, people get the noun's columns.
	columns func(*directory) []column[T]
	// order sorts the objects; may be nil.
	order func(a, b T) int
	// limit is the number of rows without "-o wide", or 0.
	limit int
	// identifies is set if the columns tell the objects apart, although these have no names.
	identifies bool
}

// everywhere says how to list a noun's objects in all projects. It is the zero value if that is not possible.
type everywhere[T any] struct {
	kind string
	// project returns the id of the project that an object is in, or "" if it is in none.
	project func(T) string
}

// list returns the objects that the user may see.
func (e everywhere[T]) list(ctx context.Context, api *client.Client) ([]T, error) {
	all, err := snapshot(ctx, api, e.kind, kindProject)
	if err != nil {
		return nil, err
	}
	projects, err := objectsIn[types.Project](all, kindProject)
	if err != nil {
		return nil, err
	}

	hidden := map[string]bool{"": true}
	for _, p := range projects {
		hidden[p.ID] = p.TenantID == "" // it belongs to a warm pool
	}

	items, err := objectsIn[T](all, e.kind)
	return slices.DeleteFunc(items, func(v T) bool { return hidden[e.project(v)] }), err
}

func objectsIn[T any](all client.Snapshot, kind string) ([]T, error) {
	seen, err := client.SeenIn[T](all, kind)
	items := make([]T, len(seen))
	for i, s := range seen {
		items[i] = s.Object
	}
	return items, err
}

// printAll prints a list of objects.
func (r resource[T, C]) printAll(ctx context.Context, s *session, items []T) error {
	if s.out.format != formatTable {
		return printList(s.out, r.forOutput(s.out, r.columns, items...), items, r.state)
	}

	api, err := s.conn.api()
	if err != nil {
		return err
	}
	names := newDirectory(ctx, api)

	rows := r.rows(s, names, items)
	if err := printTable(s.out, r.listColumns(s, names, rows), rows); err != nil {
		return err
	}
	if err := printTotals(s.out, items, r.state); err != nil {
		return err
	}

	if len(rows) < len(items) {
		s.out.say("These are the latest %d. To see all, add -o wide.", len(rows))
	}
	r.verdict.hint(s.out, items, func(v T) string { return r.argumentFor(s, names, v) })
	return nil
}

// rows returns the objects that people see, in their order.
func (r resource[T, C]) rows(s *session, names *directory, items []T) []T {
	rows := slices.Clone(items)
	if r.people.order != nil {
		slices.SortStableFunc(rows, r.people.order)
	}
	if r.isEverywhere(s) {
		path := func(v T) string { return names.path(r.everywhere.project(v)) }
		slices.SortStableFunc(rows, func(a, b T) int { return strings.Compare(path(a), path(b)) })
	}

	if r.people.limit > 0 && !s.out.wide {
		return rows[:min(len(rows), r.people.limit)]
	}
	return rows
}

func (r resource[T, C]) isEverywhere(s *session) bool {
	return s.scope.everywhere && r.everywhere.kind != ""
}

// listColumns returns the columns for people that say something about the rows.
func (r resource[T, C]) listColumns(s *session, names *directory, rows []T) []column[T] {
	var columns []column[T]
	if r.people.columns != nil {
		columns = slices.Concat(r.people.columns(names), r.optional)
	} else {
		columns = r.forOutput(s.out, r.columns, rows...)
	}

	columns = slices.DeleteFunc(withNames(names, columns), func(c column[T]) bool { return c.title == "ID" })
	if s.out.wide || !r.people.identifies && !r.namesSuffice(rows) {
		columns = slices.Insert(columns, 0, column[T]{"ID", func(v T) string { return r.ref(v).ID }})
	}

	if r.isEverywhere(s) && r.scope == inTenant {
		columns = slices.Insert(columns, 0, column[T]{"Tenant", func(v T) string {
			return names.name(kindTenant, names.find(kindProject, r.everywhere.project(v)).TenantID)
		}})
	} else if r.isEverywhere(s) {
		columns = slices.Insert(columns, 0, column[T]{"Project", func(v T) string { return names.path(r.everywhere.project(v)) }})
	}
	return withoutEmpty(columns, rows)
}

// namesSuffice reports whether commands can tell the objects apart without their ids.
func (r resource[T, C]) namesSuffice(items []T) bool {
	seen := map[[2]string]bool{}
	for _, v := range items {
		key := [2]string{r.ref(v).Name}
		if r.everywhere.kind != "" {
			key[1] = r.everywhere.project(v)
		}
		if key[0] == "" || seen[key] {
			return false
		}
		seen[key] = true
	}
	return true
}

// argumentFor returns what names an object on a command line.
func (r resource[T, C]) argumentFor(s *session, names *directory, v T) string {
	name := oneLine(r.ref(v).Name)
	switch {
	case name == "":
		return r.ref(v).ID
	case r.everywhere.kind != "" && (s.scope.everywhere || s.scope.projectName != ""):
		return name + " --project " + names.path(r.everywhere.project(v))
	}
	return name
}

// withoutEmpty drops the columns in which no row has a value. A table without rows keeps a few, as its header.
func withoutEmpty[T any](columns []column[T], rows []T) []column[T] {
	const header = 5
	if len(rows) == 0 {
		return columns[:min(len(columns), header)]
	}

	return slices.DeleteFunc(slices.Clone(columns), func(c column[T]) bool {
		return !slices.ContainsFunc(rows, func(v T) bool { return c.value(v) != "" })
	})
}
