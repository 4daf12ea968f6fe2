package cli

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/cli/table"
	"github.com/pleiad/pleiad/internal/model"
)

// format is how results are printed.
type format int

const (
	formatTable format = iota
	formatBare         // -n: tab-separated lines without a header
	formatJSON
	formatYAML
)

// structured reports whether results are documents for programs.
func (f format) structured() bool { return f == formatJSON || f == formatYAML }

// printer prints results in the format that the user chose.
type printer struct {
	w      io.Writer
	format format
	// wide asks for all columns and rows.
	wide bool
	// size is that of the terminal into which tables must fit, or nil.
	size func() (width, height int)
}

// width returns the longest that a line should be, or 0 if there is no limit.
func (p *printer) width() int {
	if p.size == nil {
		return 0
	}
	width, _ := p.size()
	return width
}

// say prints a message, but only in human-readable output.
func (p *printer) say(format string, args ...any) {
	if p.format == formatTable {
		fmt.Fprintln(p.w, printable(fmt.Sprintf(format, args...)))
	}
}

// printDocument prints v as JSON or YAML.
func (p *printer) printDocument(v any) error {
	return writeDocument(p.w, p.format, v)
}

// printTask prints a completed task: a sentence for people, the id of its entity
// for scripts, or a document.
func (p *printer) printTask(task types.Task) error {
	switch {
	case p.format.structured():
		return p.printDocument(task)
	case p.format == formatBare:
		_, err := fmt.Fprintln(p.w, task.Entity.ID)
		return err
	}
	duration := ""
	if task.EndTime > 0 && task.QueuedTime > 0 {
		duration = " in " + durationText(betweenMillis(task.QueuedTime, task.EndTime))
	}
	_, err := fmt.Fprintf(p.w, "%s%s\n", outcomeText(task), duration)
	return err
}

// column is one property of an object.
type column[T any] struct {
	title string
	value func(T) string
}

// printList prints a list of objects. Below a table it prints their number and,
// unless state is nil, the number in each state.
func printList[T any](p *printer, columns []column[T], items []T, state func(T) string) error {
	switch {
	case p.format.structured():
		if items == nil {
			items = []T{} // prints [] instead of null
		}
		return p.printDocument(items)
	case p.format == formatBare:
		for _, item := range items {
			if err := printRow(p.w, columns, item); err != nil {
				return err
			}
		}
		return nil
	}
	if err := printTable(p, columns, items); err != nil {
		return err
	}
	return printTotals(p, items, state)
}

// printTotals ends a table with the number of objects and, unless state is nil, the number in each state.
func printTotals[T any](p *printer, items []T, state func(T) string) error {
	var order []string
	var count map[string]int
	if state != nil {
		order, count = countStates(items, state)
	}
	if _, err := fmt.Fprintln(p.w); err != nil {
		return err
	}
	return printCounts(p.w, len(items), order, count)
}

// printSummary prints the number of objects in total and in each state.
func printSummary[T any](p *printer, items []T, state func(T) string) error {
	order, count := countStates(items, state)
	switch {
	case p.format.structured():
		return p.printDocument(struct {
			Total  int            `json:"total"`
			States map[string]int `json:"states"`
		}{len(items), count})
	case p.format == formatBare:
		_, err := fmt.Fprintln(p.w, len(items))
		return err
	}
	return printCounts(p.w, len(items), order, count)
}

// countStates returns the number of objects in each state, and the states in order of appearance.
func countStates[T any](items []T, state func(T) string) (order []string, count map[string]int) {
	count = map[string]int{}
	for _, item := range items {
		if count[state(item)]++; count[state(item)] == 1 {
			order = append(order, state(item))
		}
	}
	return order, count
}

func printCounts(out io.Writer, total int, order []string, count map[string]int) error {
	if _, err := fmt.Fprintf(out, "Total: %d\n", total); err != nil {
		return err
	}
	for _, name := range order {
		if _, err := fmt.Fprintf(out, "%s: %d\n", name, count[name]); err != nil {
			return err
		}
	}
	return nil
}

// printObject prints the details of an object. Human-readable output omits empty fields.
func printObject[T any](p *printer, columns []column[T], item T) error {
	switch {
	case p.format.structured():
		return p.printDocument(item)
	case p.format == formatBare:
		return printRow(p.w, columns, item)
	}
	w := newTabWriter(p.w)
	for _, c := range columns {
		if v := c.value(item); v != "" {
			fmt.Fprintf(w, "%s:\t%s\n", c.title, strings.ReplaceAll(printable(v), "\n", "\n\t"))
		}
	}
	if warned, ok := any(item).(types.Warned); ok {
		for _, warning := range warned.AllWarnings() {
			fmt.Fprintf(w, "Warning:\t%s\n", oneLine(warning))
		}
	}
	return w.Flush()
}

// printTable prints a header and a line for each object.
func printTable[T any](p *printer, columns []column[T], items []T) error {
	rows := make([][]string, 1+len(items))
	for _, c := range columns {
		rows[0] = append(rows[0], c.title)
		for i, item := range items {
			rows[1+i] = append(rows[1+i], oneLine(c.value(item)))
		}
	}

	lines, hidden := table.Render(rows, p.width())
	if len(hidden) > 0 {
		lines = append(lines, table.Wrap("To also see "+strings.Join(hidden, ", ")+", add -o wide.", p.width())...)
	}
	_, err := fmt.Fprintln(p.w, strings.Join(lines, "\n"))
	return err
}

// printRow prints an object as one tab-separated line.
func printRow[T any](out io.Writer, columns []column[T], item T) error {
	values := make([]string, len(columns))
	for i, c := range columns {
		values[i] = oneLine(c.value(item))
	}
	_, err := fmt.Fprintln(out, strings.Join(values, "\t"))
	return err
}

// oneLine replaces tabs and line breaks, which messages and descriptions may contain.
func oneLine(text string) string { return notation.OneLine(text) }

// printable escapes control characters other than tabs and line breaks, so that a
// log or a message cannot control the terminal.
func printable(text string) string { return model.Printable(text) }

func newTabWriter(out io.Writer) *tabwriter.Writer {
	return tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
}
