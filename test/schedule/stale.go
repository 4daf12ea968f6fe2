package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"
)

// file is a file of the working tree.
type file struct {
	name string
	sum  [sha256.Size]byte
}

// state is all that decides whether a part is stale.
type state struct {
	parts  []part
	record record
	files  []file // sorted
	now    time.Time
}

// digest changes with the files of a part, and with what it runs.
func (s state) digest(p part) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%q\n", p.arguments)
	for _, f := range s.files {
		if p.paths.has(f.name) {
			fmt.Fprintf(sum, "%q %x\n", f.name, f.sum)
		}
	}

	return fmt.Sprintf("%x", sum.Sum(nil)[:8])
}

// whyStale returns "" if a part need not run.
func (s state) whyStale(p part) string {
	last, passed := s.record[p.name]
	if !passed {
		return "no pass is recorded"
	}
	if last.files != s.digest(p) {
		return "its files have changed"
	}

	if days := int(s.now.Sub(last.date).Hours() / 24); days > p.target.Days {
		return fmt.Sprintf("it passed %d days ago, and must pass every %d", days, p.target.Days)
	}

	return ""
}

// stale returns the parts that are due, by what they protect and then the oldest first.
func (s state) stale() []part {
	due := slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return s.whyStale(p) == "" })
	slices.SortStableFunc(due, func(a, b part) int {
		urgency := slices.Index(priorities, a.target.Protects) - slices.Index(priorities, b.target.Protects)
		return cmp.Or(urgency, s.record[a.name].date.Compare(s.record[b.name].date))
	})

	return due
}

// affected returns the parts that "make check" must run after a change of files, unless they have
// already passed with it.
func (s state) affected(changed []string) []part {
	return slices.DeleteFunc(s.stale(), func(p part) bool { return !slices.ContainsFunc(changed, p.check.has) })
}
