package main

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

const tableFile = "test/targets.yaml"

// priorities lists what targets protect, the most urgent first.
var priorities = []string{"data", "upgrades", "repair", "installation", "features", "platforms"}

// table is the content of tableFile, whose comments explain the fields.
type table struct {
	Groups  map[string]string `yaml:"groups"`
	Targets []target          `yaml:"targets"`
}

type target struct {
	Name      string `yaml:"target"`
	Shows     string `yaml:"shows"`
	Protects  string `yaml:"protects" input:"keyword data|upgrades|repair|installation|features|platforms"`
	Days      int    `yaml:"days" input:"count 1..90"`
	Minutes   int    `yaml:"minutes" input:"count 1..90"`
	Paths     string `yaml:"paths"`
	Check     string `yaml:"check"`
	UnitTests bool   `yaml:"unitTests"`
	Waits     bool   `yaml:"waits"`
	MaySkip   string `yaml:"maySkip"`
	Needs     string `yaml:"needs"`
	Parts     []row  `yaml:"parts"`
}

type row struct {
	Name     string            `yaml:"name"`
	Minutes  int               `yaml:"minutes" input:"count 1..90"`
	Computes bool              `yaml:"computes"`
	With     map[string]string `yaml:"with"`
	Paths    string            `yaml:"paths"`
	Check    string            `yaml:"check"`
}

// onlyPart is the name of the part of a target that is not split.
const onlyPart = "all"

// A part is what runs in one go, and has a line in the record.
type part struct {
	target *target
	// name is a target of make, such as test-databases/valkey1.
	name    string
	minutes int
	// waits says that the part leaves the cores to others most of the time.
	waits bool
	// arguments make the part run, without the schedule.
	arguments []string

	// A change of paths makes the part stale. A change of check, which paths includes, makes "make check" run it.
	paths, check paths
	maySkip      *regexp.Regexp
}

// parseTable returns the parts of all targets, in the order of the file.
func parseTable(data []byte) ([]part, error) {
	var t table
	if _, err := yamlfile.Decode(tableFile, data, &t); err != nil {
		return nil, err
	}

	var parts []part
	for i := range t.Targets {
		rows := t.Targets[i].Parts
		if len(rows) == 0 {
			rows = []row{{Name: onlyPart, Minutes: t.Targets[i].Minutes}}
		}

		for _, r := range rows {
			p, err := newPart(&t.Targets[i], r, t.Groups)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", tableFile, p.name, err)
			}
			if slices.ContainsFunc(parts, func(other part) bool { return other.name == p.name }) {
				return nil, fmt.Errorf("%s: %s occurs twice; rename one", tableFile, p.name)
			}

			parts = append(parts, p)
		}
	}

	return parts, nil
}

func newPart(t *target, r row, groups map[string]string) (p part, err error) {
	p = part{target: t, name: t.Name + "/" + r.Name, minutes: r.Minutes, waits: t.Waits && !r.Computes}
	if t.Shows == "" || t.Protects == "" || t.Days == 0 || r.Minutes == 0 {
		return p, errors.New("want the keys shows, protects, days and minutes")
	}

	p.arguments = []string{t.Name, "PART=" + r.Name}
	for _, variable := range slices.Sorted(maps.Keys(r.With)) {
		p.arguments = append(p.arguments, variable+"="+r.With[variable])
	}

	check := t.Check + " " + r.Check
	if p.check, err = parsePaths(check, groups, t.UnitTests); err != nil {
		return p, err
	}
	if p.paths, err = parsePaths(t.Paths+" "+r.Paths+" "+check, groups, t.UnitTests); err != nil {
		return p, err
	}

	if t.MaySkip != "" {
		p.maySkip, err = regexp.Compile(t.MaySkip)
	}

	return p, err
}

// named returns the parts of a target, or a single part.
func named(parts []part, name string) ([]part, error) {
	targetName, _, _ := strings.Cut(name, "/")

	var found []part
	var targets, siblings []string
	for _, p := range parts {
		if p.name == name || p.target.Name == name {
			found = append(found, p)
		}
		if p.target.Name == targetName {
			siblings = append(siblings, p.name)
		}
		targets = append(targets, p.target.Name)
	}

	switch {
	case len(found) > 0:
		return found, nil
	case len(siblings) > 0:
		return nil, fmt.Errorf("there is no part %s; choose %s", name, input.Alternatives(siblings))
	default:
		return nil, fmt.Errorf("there is no target %s; choose %s", name, input.Alternatives(slices.Compact(targets)))
	}
}
