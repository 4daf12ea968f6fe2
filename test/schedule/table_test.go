package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const pleiad repository = "../.."

func pleiadState(t *testing.T) state {
	t.Helper()
	s, err := pleiad.state(t.Context())
	check(t, err)

	return s
}

func readAll(t *testing.T, patterns ...string) string {
	t.Helper()
	var text strings.Builder
	for _, pattern := range patterns {
		files, err := filepath.Glob(pleiad.path(pattern))
		check(t, err)

		for _, name := range files {
			data, err := os.ReadFile(name)
			check(t, err)
			text.Write(data)
		}
	}

	return text.String()
}

func TestPartsAreShort(t *testing.T) {
	for _, p := range pleiadState(t).parts {
		if p.minutes > 20 && p.target.Name != "test-fresh" { // it measures whole commands
			t.Errorf("%s takes %d minutes, want at most 20: split it", p.name, p.minutes)
		}
	}
}

func TestEveryPathHasFiles(t *testing.T) {
	s := pleiadState(t)
	seen := map[string]bool{}
	for _, p := range s.parts {
		if len(p.paths.prefixes) == 0 {
			t.Errorf("%s has no paths", p.name)
		}

		for _, prefix := range p.paths.prefixes {
			if seen[prefix] {
				continue
			}
			seen[prefix] = true

			one, err := parsePaths(prefix, nil, p.target.UnitTests)
			check(t, err)
			if !slices.ContainsFunc(s.files, func(f file) bool { return one.has(f.name) }) {
				t.Errorf("%s: no file is below %s", p.name, prefix)
			}
		}
	}
}

func TestTheTableAndTheRecipesAgree(t *testing.T) {
	var recipes, targets []string
	for _, m := range regexp.MustCompile(`(?m)^([a-z0-9-]+):.*## `).FindAllStringSubmatch(readAll(t, "test/slow.mk"), -1) {
		recipes = append(recipes, m[1])
	}
	for _, p := range pleiadState(t).parts {
		targets = append(targets, p.target.Name)
	}

	slices.Sort(recipes)
	slices.Sort(targets)
	if targets = slices.Compact(targets); !slices.Equal(recipes, targets) {
		t.Errorf("test/slow.mk has the targets\n%v\nwant those of %s:\n%v", recipes, tableFile, targets)
	}
}

// TestEverySlowTestIsSelected looks for the names of the tests that run only if a target names them.
func TestEverySlowTestIsSelected(t *testing.T) {
	selections := readAll(t, "test/slow.mk") + strings.Join(
		regexp.MustCompile(`(?m)^(QUICK_SCENARIOS|bench-\S+ RUN) .*`).FindAllString(readAll(t, "Makefile"), -1), " ")
	for _, p := range pleiadState(t).parts {
		selections += " " + strings.Join(p.arguments[2:], " ")
	}
	words := regexp.MustCompile(`[\w-]+`).FindAllString(selections, -1)

	for pattern, source := range map[string]string{
		`(?m)^func (Test\w+)\(t `:             readAll(t, "test/e2e/*_test.go", "test/kvm/*_test.go", "test/ec2/*_test.go"),
		`\{"([a-z-]+)", (?:test|kindBriefly)`: readAll(t, "test/e2e/scenarios_test.go"),
	} {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(source, -1) {
			if !slices.Contains(words, m[1]) && m[1] != "TestScenarios" {
				t.Errorf("nothing runs %s: give it a part in %s", m[1], tableFile)
			}
		}
	}
}

func TestAChangeReachesItsTests(t *testing.T) {
	parts := pleiadState(t).parts
	for file, want := range map[string]string{
		"kinds/postgresql/scripts/restore.sh":         "test-recovery/",
		"kinds/valkey/scripts/revive.sh":              "test-lost-quorum/valkey",
		"internal/control/cluster/backups/restore.go": "test-recovery/",
		"internal/control/cluster/upgrades/a.go":      "test-upgrade/",
		"internal/store/store.go":                     "test-server-upgrade/",
		"internal/hypervisor/libvirt/a.go":            "test-kvm/",
	} {
		reached := func(p part) bool { return strings.HasPrefix(p.name, want) && p.paths.has(file) }
		if !slices.ContainsFunc(parts, reached) {
			t.Errorf("a change of %s does not make %s stale", file, want)
		}
	}
}

func TestThePageShowsTheRecord(t *testing.T) {
	s := pleiadState(t)
	page := readAll(t, pageFile)

	want, err := withPasses(page, s.parts, s.record)
	check(t, err)
	if page != want || readAll(t, recordFile) != string(s.record.format(s.parts)) {
		t.Errorf(`%s or %s is out of date: run "make docs"`, pageFile, recordFile)
	}
}
