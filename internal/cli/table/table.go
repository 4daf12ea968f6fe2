// Package table lays out tables for a terminal of a given width.
package table

import (
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	gap = 2
	// proseWidth is the least that a last column with longer texts gets.
	proseWidth = 30
	// keptColumns are those at the left that stay, however narrow the terminal is.
	keptColumns = 2
)

// Render returns the lines of a table whose first row is its header, and the titles of the columns that had no room.
//
// To fit into width, a last column with long texts wraps, and other columns go, from the right. No cell is cut,
// because people copy names from it. A width of 0 means no limit.
func Render(rows [][]string, width int) (lines, hidden []string) {
	widths := naturalWidths(rows)
	shown := make([]int, len(widths))
	for i := range shown {
		shown[i] = i
	}

	last := len(widths) - 1
	natural := widths[last]
	hasSpaces := slices.ContainsFunc(rows[1:], func(row []string) bool { return strings.Contains(row[last], " ") })
	wraps := width > 0 && natural > proseWidth && hasSpaces
	if wraps {
		widths[last] = proseWidth
	}

	for width > 0 && total(shown, widths) > width && len(shown) > keptColumns {
		i := len(shown) - 1
		if wraps {
			i--
		}
		hidden = slices.Insert(hidden, 0, rows[0][shown[i]])
		shown = slices.Delete(shown, i, i+1)
	}

	if wraps {
		widths[last] = min(natural, proseWidth+max(width-total(shown, widths), 0))
	}
	for _, row := range rows {
		lines = append(lines, linesOf(row, shown, widths)...)
	}
	return lines, hidden
}

func naturalWidths(rows [][]string) []int {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	return widths
}

func total(shown, widths []int) (sum int) {
	for _, i := range shown {
		sum += widths[i] + gap
	}
	return sum - gap
}

func linesOf(row []string, shown, widths []int) (lines []string) {
	var start strings.Builder
	last := shown[len(shown)-1]
	for _, i := range shown[:len(shown)-1] {
		start.WriteString(row[i] + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(row[i])+gap))
	}

	indent := start.String()
	for _, text := range Wrap(row[last], widths[last]) {
		lines = append(lines, strings.TrimRight(indent+text, " "))
		indent = strings.Repeat(" ", utf8.RuneCountInString(indent))
	}
	return lines
}

// Wrap breaks a text into lines of at most width characters, at its spaces. A longer word stays whole.
// A width of 0 or less means no limit.
func Wrap(text string, width int) (lines []string) {
	if width <= 0 || utf8.RuneCountInString(text) <= width {
		return []string{text}
	}

	line := ""
	for word := range strings.FieldsSeq(text) {
		switch {
		case line == "":
			line = word
		case utf8.RuneCountInString(line+" "+word) > width:
			lines, line = append(lines, line), word
		default:
			line += " " + word
		}
	}
	return append(lines, line)
}
