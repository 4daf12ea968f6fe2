package yamlfile

import (
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type command struct {
	Run   string `yaml:"run"`
	Title string `yaml:"title"`
}

func (c *command) UnmarshalYAML(n *yaml.Node) error { return n.Decode(&c.Run) }

type role struct {
	Counts []int    `json:"counts,omitempty"`
	Mode   string   `yaml:"mode"`
	Join   *command `yaml:"join"`
}

type document struct {
	Roles map[string]role `yaml:"roles"`
}

const valid = `roles:
  a: &a
    counts: [1, 3]
    mode: 0600
    join: start
  b:
    <<: *a
    join: {run: stop, title: Stop}
`

func TestDecode(t *testing.T) {
	want := document{Roles: map[string]role{
		"a": {Counts: []int{1, 3}, Mode: "0600", Join: &command{Run: "start"}},
		"b": {Counts: []int{1, 3}, Mode: "0600", Join: &command{Run: "stop", Title: "Stop"}},
	}}
	var utf16 strings.Builder
	utf16.WriteString("\xff\xfe")
	for _, c := range []byte(valid) {
		utf16.Write([]byte{c, 0})
	}
	for name, text := range map[string]string{"plain": valid, "Windows": "\ufeff" + strings.ReplaceAll(valid, "\n", "\r\n"), "UTF-16": utf16.String()} {
		var got document
		f, err := Decode("f.yaml", []byte(text), &got)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: got %+v and %v, want %+v", name, got, err, want)
		}
		if got, want := f.Errorf("roles.b.join.timeout", "is missing").Error(), "f.yaml:8: roles.b.join.timeout: is missing"; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestErrorsNameTheLine(t *testing.T) {
	for text, want := range map[string]string{
		"":                                     "f.yaml:1: the file is empty",
		"roles:\n  a:\n    count: 1":           "f.yaml:3: roles.a.count: unknown key; did you mean counts?",
		"roles:\n  a:\n    join: {ran: x}":     "f.yaml:3: roles.a.join.ran: unknown key; use one of run, title",
		"roles:\n  a:\n    counts:\n    - one": `f.yaml:4: roles.a.counts.0: "one" is not a number`,
		"roles:\n  a:\n    counts: {a: 1}":     `f.yaml:3: roles.a.counts: got keys and values, want a list`,
		"roles:\n  a: {}\n  a: {}":             `f.yaml:3: mapping key "a" already defined at line 2`,
		"roles:\n\ta: 1":                       "f.yaml:2: found character that cannot start any token; indent with spaces, and put a value that starts with @, % or ` in quotes",
		"roles:\n  a:\n    mode: {{.Mode}}":    "f.yaml:3: a value that starts with {{ must be in quotes",
		"roles: &r\n  a: *r":                   "f.yaml:1: anchor 'r' value contains itself",
	} {
		if _, err := Decode("f.yaml", []byte(text), new(document)); err == nil || err.Error() != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
