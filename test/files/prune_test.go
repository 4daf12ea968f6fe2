package files

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/store"
)

const production = "{kind: Set, name: production}"

// newProduction returns the site of ada, whose set has a disk in team.yaml and one in data/b.yaml.
func newProduction(t *testing.T) *site {
	s := newSite(t).as("ada")
	s.describe(production, disk("a", 1))
	s.write("data/b.yaml", disk("b", 1))
	s.apply()
	return s
}

func (s *site) checkDisks(want int) {
	s.T.Helper()
	if got := all(s, store.Disks); len(got) != want {
		s.T.Errorf("got %d disks, want %d", len(got), want)
	}
}

func TestPruneSparesWhatItHasNotRead(t *testing.T) {
	link := func(s *site, target string) {
		data, moved := filepath.Join(s.dir, "data"), filepath.Join(s.dir, ".moved")
		if err := errors.Join(os.Rename(data, moved), os.Symlink(target, data)); err != nil {
			s.T.Fatal(err)
		}
	}

	for name, c := range map[string]struct {
		spoil        func(*site)
		files, cause string
	}{
		"link":        {func(s *site) { link(s, ".moved") }, "DIR", "data/b.yaml, which still exists but was not read"},
		"broken link": {func(s *site) { link(s, "unmounted") }, "DIR", "the symbolic link data was not followed"},
		"no bytes":    {func(s *site) { s.write("data/b.yaml", "") }, "DIR", "data/b.yaml is empty"},
		"line end":    {func(s *site) { s.write("data/b.yaml", "\ufeff\r\n") }, "DIR", "data/b.yaml is empty"},
		"one file":    {func(*site) {}, "DIR/team.yaml", "data/b.yaml, which still exists but was not read"},
		"moved": {func(s *site) {
			s.write("data/b.yaml", "# nothing")
			s.write("c.yaml", disk("b", 1))
			s.apply()
		}, "DIR/team.yaml -f DIR/data", "c.yaml, which still exists but was not read"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newProduction(t)
			c.spoil(s)

			s.run(1, "apply --prune --yes -f "+c.files, "disk acme/web/b is not pruned", c.cause)
			s.run(0, "apply -f "+c.files, "No changes")
			s.checkDisks(2)
		})
	}
}

func TestPruneDeletesWhatWasRemovedOnPurpose(t *testing.T) {
	s := newProduction(t)
	s.write("placeholder.yaml", "")
	if err := os.Symlink(t.TempDir(), filepath.Join(s.dir, "charts")); err != nil {
		t.Fatal(err)
	}
	s.write("data/b.yaml", disk("c", 1))
	s.apply("- disk acme/web/b", "charts is a symbolic link")

	checkout := s.as("ada")
	checkout.describe(production, disk("a", 1))
	checkout.apply("- disk acme/web/c")
	s.checkDisks(1)
}

func TestRepositoriesAtOnePathDoNotPruneEachOther(t *testing.T) {
	s := newSite(t).as("ada")
	s.describe(disk("a", 1), disk("b", 1))
	s.apply()

	s.describe(disk("x", 1), disk("y", 1))
	s.apply("have applied 2 objects; --prune leaves that alone")
	s.describe(disk("x", 1))
	s.apply("- disk acme/web/y", "the set has no name", "1 to delete")

	s.describe(disk("a", 1))
	s.apply("- disk acme/web/b", "1 to delete")
	s.checkDisks(2)
}

func TestSetsOfDifferentTenantsDoNotMeet(t *testing.T) {
	const other = `{kind: Tenant, name: globex}
---
{kind: Quota, name: gold, tenant: globex, limits: persistent-disk.capacity 1 TB}
---
{kind: Project, name: web, tenant: globex, limits: {persistent-disk.capacity: 100 GB}, roles: {gus: contributor, ada: contributor}}`

	for _, user := range []string{"gus", "ada", "admin"} {
		t.Run(user, func(t *testing.T) {
			s := newSite(t, other)
			ada, second := s.as("ada"), s.as(user)
			ada.describe(production, disk("a", 1), disk("b", 1))
			ada.apply()

			second.describe(production, strings.Replace(disk("x", 1), "acme", "globex", 1))
			second.apply("0 to delete", "!Warning")
			ada.describe(production, disk("c", 1))
			ada.apply("2 to delete", "!globex")
			s.checkDisks(2)
		})
	}
}
