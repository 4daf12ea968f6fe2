package table

import (
	"slices"
	"strings"
	"testing"
)

func TestRender(t *testing.T) {
	plain := [][]string{{"Name", "State", "Zone", "Age"}, {"größer", "READY", "north", ""}}
	prose := [][]string{{"Task", "State", "User", "Error"}, {"1", "ERROR", "ada", "the quota of the project does not allow 12 more CPUs"}}

	for _, test := range []struct {
		name         string
		rows         [][]string
		width        int
		want, hidden string
	}{
		{"no limit", plain, 0, "Name    State  Zone   Age\ngrößer  READY  north", ""},
		{"exact fit", plain, 25, "Name    State  Zone   Age\ngrößer  READY  north", ""},
		{"columns go from the right", plain, 19, "Name    State\ngrößer  READY", "Zone Age"},
		{"two columns stay", plain, 3, "Name    State\ngrößer  READY", "Zone Age"},
		{"only a header", plain[:1], 80, "Name  State  Zone  Age", ""},
		{"a text wraps", prose, 55, "Task  State  User  Error\n1     ERROR  ada   the quota of the project does not\n" +
			"                   allow 12 more CPUs", ""},
		{"a text outlasts other columns", prose, 44, "Task  State  Error\n1     ERROR  the quota of the project does\n" +
			"             not allow 12 more CPUs", "User"},
	} {
		lines, hidden := Render(test.rows, test.width)
		if got := strings.Join(lines, "\n"); got != test.want || !slices.Equal(hidden, strings.Fields(test.hidden)) {
			t.Errorf("%s: got the following without %q\n%s\nwant this without %q\n%s", test.name, hidden, got, test.hidden, test.want)
		}
	}
}

func TestWrapCutsNoWord(t *testing.T) {
	if got, want := Wrap("see https://pleiad.example/manual now", 10), []string{"see", "https://pleiad.example/manual", "now"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
