package released

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A surface has the facts about each subject, such as a route or a command.
type surface map[string][]string

func (s surface) add(subject, format string, args ...any) {
	if fact := fmt.Sprintf(format, args...); !slices.Contains(s[subject], fact) {
		s[subject] = append(s[subject], fact)
	}
}

func (s surface) addAll(other surface) {
	for subject, facts := range other {
		for _, fact := range facts {
			s.add(subject, "%s", fact)
		}
	}
}

// String returns each subject on a line, followed by its facts, which are indented by a tab.
func (s surface) String() string {
	var b strings.Builder
	for _, subject := range slices.Sorted(maps.Keys(s)) {
		b.WriteString(subject + "\n")
		for _, fact := range slices.Sorted(slices.Values(s[subject])) {
			b.WriteString("\t" + fact + "\n")
		}
	}
	return b.String()
}

// parseSurface is the inverse of String. It skips empty lines and comments.
func parseSurface(text string) surface {
	s, subject := surface{}, ""
	for line := range strings.SplitSeq(text, "\n") {
		if fact, indented := strings.CutPrefix(line, "\t"); indented {
			s.add(subject, "%s", fact)
		} else if line != "" && line[0] != '#' {
			subject = line
		}
	}
	return s
}

// commonWith returns the facts that both surfaces have.
func (s surface) commonWith(other surface) surface {
	common := surface{}
	for subject, facts := range s {
		for _, fact := range facts {
			if slices.Contains(other[subject], fact) {
				common.add(subject, "%s", fact)
			}
		}
	}
	return common
}

// lostIn returns the facts that no longer hold in a later surface.
func (s surface) lostIn(later surface) surface {
	lost := surface{}
	for subject, facts := range s {
		for _, fact := range facts {
			if !slices.ContainsFunc(later[subject], func(now string) bool { return implies(now, fact) }) {
				lost.add(subject, "%s", fact)
			}
		}
	}
	return lost
}

// limitsMark separates an input from everything that restricts it. It is the only kind of fact
// that an addition can break.
const limitsMark = " limits:"

// etcdVersion matches the version of the embedded store, which is a value that releases may raise.
var etcdVersion = regexp.MustCompile(`^\.components\[\]\.stats\.version "3\.\d+\.\d+"$`)

// implies reports whether a program that relies on the fact before works with the fact now.
// A line of output can gain columns at its end, and limits can become looser.
func implies(now, before string) bool {
	if etcdVersion.MatchString(before) {
		return etcdVersion.MatchString(now)
	}

	input, old, limited := strings.Cut(before, limitsMark)
	if !limited {
		return now == before || strings.HasPrefix(now, before+"\t")
	}
	limits, same := strings.CutPrefix(now, input+limitsMark)
	if !same {
		return false
	}
	for limit := range strings.FieldsSeq(limits) {
		if !slices.ContainsFunc(strings.Fields(old), func(o string) bool { return noStricter(limit, o) }) {
			return false
		}
	}
	return true
}

// noStricter compares two limits of the form NAME=VALUE.
func noStricter(now, before string) bool {
	name, value, _ := strings.Cut(now, "=")
	old, same := strings.CutPrefix(before, name+"=")
	number, _ := strconv.ParseFloat(value, 64)
	oldNumber, _ := strconv.ParseFloat(old, 64)
	values, wasEnum := strings.CutPrefix(before, "enum=")
	switch {
	case name == "maxLength" && wasEnum:
		return !slices.ContainsFunc(strings.Split(values, "|"), func(v string) bool { return float64(len(v)) > number })
	case !same:
		return false
	case strings.HasPrefix(name, "max"):
		return number >= oldNumber
	case strings.HasPrefix(name, "min"):
		return number <= oldNumber
	case name == "enum":
		allowed := strings.Split(value, "|")
		return !slices.ContainsFunc(strings.Split(old, "|"), func(v string) bool { return !slices.Contains(allowed, v) })
	}
	return value == old
}

func TestOnlyAdditionsPass(t *testing.T) {
	for _, c := range []struct {
		before, now string
		holds       bool
	}{
		{"answers 201", "answers 201", true},
		{"answers 201", "answers 200", false},
		{"row: a\tb", "row: a\tb\tc", true},
		{"row: a\tb", "row: a\tc\tb", false},
		{"row: a\tb", "row: a\tbc", false},
		{"limits: required=a required=b", "limits: required=b", true},
		{"limits: required=a", "limits: required=a required=b", false},
		{".a limits: maximum=9 minimum=1", ".a limits: maximum=10 minimum=0", true},
		{".a limits: maximum=10", ".a limits: maximum=9", false},
		{".a limits: minimum=0", ".a limits: minimum=1", false},
		{".a limits:", ".a limits: maxLength=63", false},
		{".a limits:", ".b limits:", false},
		{".a limits: enum=x|y", ".a limits: enum=x|y|z", true},
		{".a limits: enum=x|y", ".a limits: enum=x", false},
		{".a limits: enum=x|yy", ".a limits: maxLength=2", true},
		{".a limits: enum=x|yy", ".a limits: maxLength=1", false},
	} {
		before := parseSurface(surface{"s": {"it " + c.before}}.String())
		if lost := before.lostIn(surface{"s": {"it " + c.now}, "new": {"fact"}}); (len(lost) == 0) != c.holds {
			t.Errorf("from %q to %q: got the loss %q, want one: %t", c.before, c.now, lost, !c.holds)
		}
	}
}
