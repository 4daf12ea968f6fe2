package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

const (
	pageFile = "docs/reference/tested-platforms.md"
	// The table of passes stands between these lines of the page.
	pageStart = "<!-- The record of passes writes this table; see docs/develop/slow-tests.md. -->\n"
	pageEnd   = "<!-- End of the table. -->\n"
)

// listStale prints the first parts that are due, or all of them if limit is 0.
func (s state) listStale(out io.Writer, limit int) error {
	due := s.stale()
	if len(due) == 0 {
		_, err := fmt.Fprintln(out, "No slow test is stale.")
		return err
	}

	minutes := 0
	for _, p := range due {
		minutes += p.minutes
	}
	fmt.Fprintf(out, "Stale: %d of %d parts of the slow tests, about %d minutes. To run the first: make test-stale MINUTES=30\n",
		len(due), len(s.parts), minutes)

	rows := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for i, p := range due {
		if limit > 0 && i == limit {
			fmt.Fprintf(rows, "  and %d more, which \"make stale\" lists\n", len(due)-limit)
			break
		}

		fmt.Fprintf(rows, "  %s\t%s\t%d min\t%s\n", p.name, p.target.Protects, p.minutes, s.whyStale(p))
	}

	return rows.Flush()
}

// withPasses returns the page with a row for each target. A target has passed once all its parts have.
func withPasses(page string, parts []part, r record) (string, error) {
	before, rest, hasStart := strings.Cut(page, pageStart)
	_, after, hasEnd := strings.Cut(rest, pageEnd)
	if !hasStart || !hasEnd {
		return "", fmt.Errorf("%s has no place for the table; restore these lines:\n%s%s", pageFile, pageStart, pageEnd)
	}

	var rows strings.Builder
	rows.WriteString("\n| a pass shows | `make` | last pass |\n|---|---|---|\n")
	for len(parts) > 0 {
		t := parts[0].target
		n := slices.IndexFunc(parts, func(p part) bool { return p.target != t })
		if n < 0 {
			n = len(parts)
		}

		fmt.Fprintf(&rows, "| %s | `%s` | %s |\n", t.Shows, t.Name, lastPass(parts[:n], r))
		parts = parts[n:]
	}

	return before + pageStart + rows.String() + "\n" + pageEnd + after, nil
}

// lastPass gives the oldest date among the parts of one target.
func lastPass(parts []part, r record) string {
	var passed []string
	var oldest time.Time
	for _, p := range parts {
		last, ok := r[p.name]
		if !ok {
			continue
		}

		passed = append(passed, strings.TrimPrefix(p.name, p.target.Name+"/"))
		if oldest.IsZero() || last.date.Before(oldest) {
			oldest = last.date
		}
	}

	switch len(passed) {
	case 0:
		return "none recorded"
	case len(parts):
		return oldest.Format(time.DateOnly)
	default:
		return fmt.Sprintf("only %s: %s", strings.Join(passed, ", "), oldest.Format(time.DateOnly))
	}
}
