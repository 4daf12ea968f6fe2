package declared

import (
	"fmt"
	"testing"
)

func TestFormat(t *testing.T) {
	const newer = "kind.yaml:1: format: the folder has format 2, and this release of Pleiad reads up to format 1; upgrade Pleiad"
	for lines, want := range map[string]string{
		"# none":                 "<nil>",
		"format: 1":              "<nil>",
		`format: "1"`:            "<nil>",
		"format: 2":              newer,
		"format: 2\nfuture: yes": newer,
		"format: 0":              `kind.yaml:1: format: there is no format 0; write "format: 1"`,
		"format: one":            `kind.yaml:1: format: "one" is not a number`,
	} {
		_, err := Load(edited(small, "kind.yaml", "type: SMALL", lines+"\ntype: SMALL"))
		if got := fmt.Sprint(err); got != want {
			t.Errorf("%q: got %s, want %s", lines, got, want)
		}
	}
}
