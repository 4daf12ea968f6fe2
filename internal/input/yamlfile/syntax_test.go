package yamlfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestOrdinaryYAML(t *testing.T) {
	for text, want := range map[string]string{
		"password: a\n\t\ncount: 1":                "a []",
		"groups: [b]\n\t# note\npassword: a":       "a [b]",
		"%YAML 1.2\n---\npassword: a":              "a []",
		"groups: [127.0.0.1, ::1]":                 " [127.0.0.1 ::1]",
		"{password: https://a/b?c=d, groups: [x]}": "https://a/b?c=d [x]",
		"password: >\n  a\n":                       "a []",
		"password: 'a '":                           "a  []",
		"password: '“a”'":                          "“a” []",
		"password: !!str 1":                        "1 []",
		"password: &p a\ngroups: [*p]":             "a [a]",
		"groups: a, b":                             " [a b]",
	} {
		var a account
		_, err := Decode("f.yaml", []byte(text), &a)
		if got := fmt.Sprint(a.Password, " ", a.Groups); err != nil || got != want {
			t.Errorf("%q: got %q and %v, want %q", text, got, err, want)
		}
	}
}

func TestValuesThatNeedQuotes(t *testing.T) {
	for _, value := range []string{
		"&Pass Secret7", "! Secret7", "!", "“Secret7”", "‘it’s Secret7’", "«Secret7»", "#Secret7", "{{.Dir}}/Secret7", "A: Secret7", `"a"Secret7`, "[ -e Secret7 ] && x",
	} {
		_, err := Decode("f.yaml", []byte("count: 1\nlocked: no\npassword: "+value+"\ngroups: a\n"), new(account))
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "f.yaml:3: ") || !strings.Contains(got, "in quotes") || strings.Contains(got, "Secret7") {
			t.Errorf("%s: got %s, want line 3 and advice to use quotes, without the value", value, got)
		}
	}
	for _, text := range []string{"groups:\n\u00a0\u00a0- a\ncount: 1", "count: 1\n\u00a0\u00a0locked: no"} {
		if _, err := Decode("f.yaml", []byte(text), new(account)); !strings.Contains(fmt.Sprint(err), "f.yaml:2: the line has a non-breaking space") {
			t.Errorf("%q: got %v, want the space in line 2 named", text, err)
		}
	}
}
