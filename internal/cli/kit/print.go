package kit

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
	FormatTable format = iota
	FormatBare         // -n: tab-separated lines without a header
	FormatJSON
	formatYAML
)

// Structured reports whether results are documents for programs.
func (f format) Structured() bool { return f == FormatJSON || f == formatYAML }

// Printer prints results in the format that the user chose.
type Printer struct {
	W      io.Writer
	Format format
	// Wide asks for all columns and rows.
	Wide bool
	// size is that of the terminal into which tables must fit, or nil.
	size func() (width, height int)
}

// Width returns the longest that a line should be, or 0 if there is no limit.
func (p *Printer) Width() int {
	if p.size == nil {
		return 0
	}
	width, _ := p.size()
	return width
}

// Say prints a message, but only in human-readable output.
func (p *Printer) Say(format string, args ...any) {
	if p.Format == FormatTable {
		_, _ = fmt.Fprintln(p.W, Printable(fmt.Sprintf(format, args...)))
	}
}

// PrintDocument prints v as JSON or YAML.
func (p *Printer) PrintDocument(v any) error {
	return writeDocument(p.W, p.Format, v)
}

// PrintTask prints a completed task: a sentence for people, the id of its entity
// for scripts, or a document.
func (p *Printer) PrintTask(task types.Task) error {
	switch {
	case p.Format.Structured():
		return p.PrintDocument(task)
	case p.Format == FormatBare:
		_, err := fmt.Fprintln(p.W, task.Entity.ID)
		return err
	}
	duration := ""
	if task.EndTime > 0 && task.QueuedTime > 0 {
		duration = " in " + DurationText(BetweenMillis(task.QueuedTime, task.EndTime))
	}
	_, err := fmt.Fprintf(p.W, "%s%s\n", OutcomeText(task), duration)
	return err
}

// Column is one property of an object.
// It is an alias, so that other packages can write it without the names of its fields.
type Column[T any] = struct {
	Title string
	Value func(T) string
}

// PrintList prints a list of objects. Below a table it prints their number and,
// unless state is nil, the number in each state.
func PrintList[T any](p *Printer, columns []Column[T], items []T, state func(T) string) error {
	switch {
	case p.Format.Structured():
		if items == nil {
			items = []T{} // prints [] instead of null
		}
		return p.PrintDocument(items)
	case p.Format == FormatBare:
		for _, item := range items {
			if err := PrintRow(p.W, columns, item); err != nil {
				return err
			}
		}
		return nil
	}
	if err := PrintTable(p, columns, items); err != nil {
		return err
	}
	return printTotals(p, items, state)
}

// printTotals ends a table with the number of objects and, unless state is nil, the number in each state.
func printTotals[T any](p *Printer, items []T, state func(T) string) error {
	var order []string
	var count map[string]int
	if state != nil {
		order, count = countStates(items, state)
	}
	if _, err := fmt.Fprintln(p.W); err != nil {
		return err
	}
	return printCounts(p.W, len(items), order, count)
}

// printSummary prints the number of objects in total and in each state.
func printSummary[T any](p *Printer, items []T, state func(T) string) error {
	order, count := countStates(items, state)
	switch {
	case p.Format.Structured():
		return p.PrintDocument(struct {
			Total  int            `json:"total"`
			States map[string]int `json:"states"`
		}{len(items), count})
	case p.Format == FormatBare:
		_, err := fmt.Fprintln(p.W, len(items))
		return err
	}
	return printCounts(p.W, len(items), order, count)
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

// PrintObject prints the details of an object. Human-readable output omits empty fields.
func PrintObject[T any](p *Printer, columns []Column[T], item T) error {
	switch {
	case p.Format.Structured():
		return p.PrintDocument(item)
	case p.Format == FormatBare:
		return PrintRow(p.W, columns, item)
	}
	w := newTabWriter(p.W)
	for _, c := range columns {
		if v := c.Value(item); v != "" {
			_, _ = fmt.Fprintf(w, "%s:\t%s\n", c.Title, strings.ReplaceAll(Printable(v), "\n", "\n\t"))
		}
	}
	if warned, ok := any(item).(types.Warned); ok {
		for _, warning := range warned.AllWarnings() {
			_, _ = fmt.Fprintf(w, "Warning:\t%s\n", OneLine(warning))
		}
	}
	return w.Flush()
}

// PrintTable prints a header and a line for each object.
func PrintTable[T any](p *Printer, columns []Column[T], items []T) error {
	rows := make([][]string, 1+len(items))
	for _, c := range columns {
		rows[0] = append(rows[0], c.Title)
		for i, item := range items {
			rows[1+i] = append(rows[1+i], OneLine(c.Value(item)))
		}
	}

	lines, hidden := table.Render(rows, p.Width())
	if len(hidden) > 0 {
		lines = append(lines, table.Wrap("To also see "+strings.Join(hidden, ", ")+", add -o wide.", p.Width())...)
	}
	_, err := fmt.Fprintln(p.W, strings.Join(lines, "\n"))
	return err
}

// PrintRow prints an object as one tab-separated line.
func PrintRow[T any](out io.Writer, columns []Column[T], item T) error {
	values := make([]string, len(columns))
	for i, c := range columns {
		values[i] = OneLine(c.Value(item))
	}
	_, err := fmt.Fprintln(out, strings.Join(values, "\t"))
	return err
}

// OneLine replaces tabs and line breaks, which messages and descriptions may contain.
func OneLine(text string) string { return notation.OneLine(text) }

// Printable escapes control characters other than tabs and line breaks, so that a
// log or a message cannot control the terminal.
func Printable(text string) string { return model.Printable(text) }

func newTabWriter(out io.Writer) *tabwriter.Writer {
	return tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
}
