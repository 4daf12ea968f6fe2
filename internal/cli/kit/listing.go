package kit

import (
	"context"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// Listing is how people see a list of a noun's objects. Scripts get the noun's columns, which never change.
type Listing[T any] struct {
	// Columns have the most important first, because a narrow terminal hides the last ones. A column with long
	// texts comes last. If it is nil, people get the noun's columns.
	Columns func(*Directory) []Column[T]
	// Order sorts the objects; may be nil.
	Order func(a, b T) int
	// limit is the number of rows without "-o wide", or 0.
	limit int
	// identifies is set if the columns tell the objects apart, although these have no names.
	identifies bool
}

// Everywhere says how to list a noun's objects in all projects. It is the zero value if that is not possible.
type Everywhere[T any] struct {
	Kind string
	// Project returns the id of the project that an object is in, or "" if it is in none.
	Project func(T) string
}

// list returns the objects that the user may see.
func (e Everywhere[T]) list(ctx context.Context, api *client.Client) ([]T, error) {
	all, err := Snapshot(ctx, api, e.Kind, KindProject)
	if err != nil {
		return nil, err
	}
	projects, err := ObjectsIn[types.Project](all, KindProject)
	if err != nil {
		return nil, err
	}

	hidden := map[string]bool{"": true}
	for _, p := range projects {
		hidden[p.ID] = p.TenantID == "" // it belongs to a warm pool
	}

	items, err := ObjectsIn[T](all, e.Kind)
	return slices.DeleteFunc(items, func(v T) bool { return hidden[e.Project(v)] }), err
}

func ObjectsIn[T any](all client.Snapshot, kind string) ([]T, error) {
	seen, err := client.SeenIn[T](all, kind)
	items := make([]T, len(seen))
	for i, s := range seen {
		items[i] = s.Object
	}
	return items, err
}

// PrintAll prints a list of objects.
func (r Resource[T, C]) PrintAll(ctx context.Context, s *Session, items []T) error {
	if s.Out.Format != FormatTable {
		return PrintList(s.Out, r.forOutput(s.Out, r.Columns, items...), items, r.State)
	}

	api, err := s.Conn.API()
	if err != nil {
		return err
	}
	names := NewDirectory(ctx, api)

	rows := r.rows(s, names, items)
	if err := PrintTable(s.Out, r.listColumns(s, names, rows), rows); err != nil {
		return err
	}
	if err := printTotals(s.Out, items, r.State); err != nil {
		return err
	}

	if len(rows) < len(items) {
		s.Out.Say("These are the latest %d. To see all, add -o wide.", len(rows))
	}
	r.Verdict.hint(s.Out, items, func(v T) string { return r.argumentFor(s, names, v) })
	return nil
}

// rows returns the objects that people see, in their order.
func (r Resource[T, C]) rows(s *Session, names *Directory, items []T) []T {
	rows := slices.Clone(items)
	if r.People.Order != nil {
		slices.SortStableFunc(rows, r.People.Order)
	}
	if r.isEverywhere(s) {
		path := func(v T) string { return names.path(r.Everywhere.Project(v)) }
		slices.SortStableFunc(rows, func(a, b T) int { return strings.Compare(path(a), path(b)) })
	}

	if r.People.limit > 0 && !s.Out.Wide {
		return rows[:min(len(rows), r.People.limit)]
	}
	return rows
}

func (r Resource[T, C]) isEverywhere(s *Session) bool {
	return s.Scope.everywhere && r.Everywhere.Kind != ""
}

// listColumns returns the columns for people that say something about the rows.
func (r Resource[T, C]) listColumns(s *Session, names *Directory, rows []T) []Column[T] {
	var columns []Column[T]
	if r.People.Columns != nil {
		columns = slices.Concat(r.People.Columns(names), r.Optional)
	} else {
		columns = r.forOutput(s.Out, r.Columns, rows...)
	}

	columns = slices.DeleteFunc(withNames(names, columns), func(c Column[T]) bool { return c.Title == "ID" })
	if s.Out.Wide || !r.People.identifies && !r.namesSuffice(rows) {
		columns = slices.Insert(columns, 0, Column[T]{"ID", func(v T) string { return r.Ref(v).ID }})
	}

	if r.isEverywhere(s) && r.Scope == InTenant {
		columns = slices.Insert(columns, 0, Column[T]{"Tenant", func(v T) string {
			return names.Name(KindTenant, names.find(KindProject, r.Everywhere.Project(v)).TenantID)
		}})
	} else if r.isEverywhere(s) {
		columns = slices.Insert(columns, 0, Column[T]{"Project", func(v T) string { return names.path(r.Everywhere.Project(v)) }})
	}
	return WithoutEmpty(columns, rows)
}

// namesSuffice reports whether commands can tell the objects apart without their ids.
func (r Resource[T, C]) namesSuffice(items []T) bool {
	seen := map[[2]string]bool{}
	for _, v := range items {
		key := [2]string{r.Ref(v).Name}
		if r.Everywhere.Kind != "" {
			key[1] = r.Everywhere.Project(v)
		}
		if key[0] == "" || seen[key] {
			return false
		}
		seen[key] = true
	}
	return true
}

// argumentFor returns what names an object on a command line.
func (r Resource[T, C]) argumentFor(s *Session, names *Directory, v T) string {
	name := OneLine(r.Ref(v).Name)
	switch {
	case name == "":
		return r.Ref(v).ID
	case r.Everywhere.Kind != "" && (s.Scope.everywhere || s.Scope.ProjectName != ""):
		return name + " --project " + names.path(r.Everywhere.Project(v))
	}
	return name
}

// WithoutEmpty drops the columns in which no row has a value. A table without rows keeps a few, as its header.
func WithoutEmpty[T any](columns []Column[T], rows []T) []Column[T] {
	const header = 5
	if len(rows) == 0 {
		return columns[:min(len(columns), header)]
	}

	return slices.DeleteFunc(slices.Clone(columns), func(c Column[T]) bool {
		return !slices.ContainsFunc(rows, func(v T) bool { return c.Value(v) != "" })
	})
}
