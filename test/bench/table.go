package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"
)

type table struct {
	head string
	rows []row
}

// row is a result with its baseline. Cells that do not apply are empty.
type row struct{ label, result, comparedTo, ratio, goal string }

func (t *table) add(r row) { t.rows = append(t.rows, r) }

// figure is a result that a baseline can have too. goal is for the ratio of their values.
type figure struct {
	label, text string
	value       float64
	goal        string
}

// compare adds a row for each figure. baseline is nil, or has the same figures.
func (t *table) compare(figures, baseline []figure) {
	for i, f := range figures {
		r := row{label: f.label, result: f.text}
		if baseline != nil {
			r.comparedTo, r.ratio, r.goal = "baseline "+baseline[i].text, ratio(f.value, baseline[i].value), f.goal
		}
		t.add(r)
	}
}

func (t *table) print(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%s\n\nNAME\tRESULT\tCOMPARED TO\tRATIO\tGOAL\n", t.head)
	for _, r := range t.rows {
		for _, cell := range []*string{&r.result, &r.comparedTo, &r.ratio, &r.goal} {
			if *cell == "" {
				*cell = "-"
			}
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", r.label, r.result, r.comparedTo, r.ratio, r.goal)
	}
	return w.Flush()
}

// ratio formats a/b. It returns "" if b is 0.
func ratio(a, b float64) string {
	switch r := a / b; {
	case b == 0:
		return ""
	case r >= 10:
		return fmt.Sprintf("%.0f", r)
	case r < 0.1:
		return fmt.Sprintf("%.2g", r)
	default:
		return fmt.Sprintf("%.2f", r)
	}
}

// rate formats a rate with thousands separators.
func rate(perSecond float64) string {
	digits := fmt.Sprintf("%.0f", perSecond)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits + "/s"
}

func seconds(s float64) string { return fmt.Sprintf("%.1f s", s) }

func milliseconds(s float64) string { return fmt.Sprintf("%.1f ms", s*1000) }

func megabytes(n int64) string { return fmt.Sprintf("%.0f MB", float64(n)/(1<<20)) }

// median returns the median of values, which must not be empty.
func median(values []float64) float64 {
	s := slices.Sorted(slices.Values(values))
	return (s[(len(s)-1)/2] + s[len(s)/2]) / 2
}

// percentile returns the nearest-rank percentile of values, which must not be empty.
func percentile(values []time.Duration, p int) time.Duration {
	s := slices.Sorted(slices.Values(values))
	return s[max(0, (len(s)*p+99)/100-1)]
}
