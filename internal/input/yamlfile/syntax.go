package yamlfile

import (
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Unicode reserves these two for a program's own use. They stand in for ? and : while the library parses.
const hiddenQuestion, hiddenColon = "\ufdd0", "\ufdd1"

// rewrites replace what YAML 1.2 allows and the library refuses. They keep each value's line and column.
var rewrites = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`(?m)^%YAML +1\.2\b`), "%YAML 1.1"},
	{regexp.MustCompile(`(?m)^ *\t[ \t]*$|^\t[ \t]*#.*`), ""},
	{regexp.MustCompile(`([^\s\[{,])\?`), "${1}" + hiddenQuestion},              // a URL's query between braces
	{regexp.MustCompile(`([\[,]\s*|: +):([:\w])`), "${1}" + hiddenColon + "$2"}, // ::1 or :443 there
}

var reveal = strings.NewReplacer(hiddenQuestion, "?", hiddenColon, ":")

// parseRewritten is for a text that the library has refused.
func parseRewritten(text string) ([]*yaml.Node, error) {
	if strings.ContainsAny(text, hiddenQuestion+hiddenColon) {
		return parse(text)
	}
	for _, r := range rewrites {
		text = r.pattern.ReplaceAllString(text, r.with)
	}
	documents, err := parse(text)
	for _, document := range documents {
		Walk(document, func(n *yaml.Node) { n.Value = reveal.Replace(n.Value) })
	}
	return documents, err
}

const nonBreakingSpace = "the line has a non-breaking space, as text from a web page may; type its spaces again"

// slips are the usual causes of a syntax error in a line.
var slips = []struct {
	pattern *regexp.Regexp
	problem string
}{
	{regexp.MustCompile(`^[^"']*\{\{|: +[^"',]*\{\{`), "a value with {{ must be in quotes"},
	{regexp.MustCompile(`: +\[\[? .* \]`), "a value that starts with [ must be in quotes"},
	{regexp.MustCompile(`: +("[^"\\]*"|'[^']*') *[^\s,}\]#']`), "a value that starts with a quote must be in quotes as a whole"},
}

var pastedIndent = regexp.MustCompile(`(?m)^[ -]*\x{a0}`)

// explainSyntax returns the cause of an error of the library.
func explainSyntax(name, text string, err error) error {
	at := func(offset int, problem string) error {
		return fmt.Errorf("%s:%d: %s", name, 1+strings.Count(text[:offset], "\n"), problem)
	}
	if offset := strings.Index(text, ":\u00a0"); offset >= 0 {
		return at(offset, "the space after the colon is a non-breaking one; type it again")
	}
	if found := pastedIndent.FindStringIndex(text); found != nil {
		return at(found[0], nonBreakingSpace)
	}
	// The library often names the line where the mapping starts. The shortest text with the same error ends at the cause.
	lines := slices.Collect(strings.Lines(text))
	last := sort.Search(len(lines)-1, func(i int) bool {
		_, early := parseRewritten(strings.Join(lines[:i+1], ""))
		return early != nil && early.Error() == err.Error()
	})
	for _, slip := range slips {
		if strings.Contains(err.Error(), "did not find expected") && slip.pattern.MatchString(lines[last]) {
			return fmt.Errorf("%s:%d: %s", name, last+1, slip.problem)
		}
	}
	return translate(name, err)
}

var linePrefix = regexp.MustCompile(`^(?:yaml: )?(?:unmarshal errors:\s+)?(?:line (\d+): )?`)

// translate gives an error of the YAML library the form of the others.
func translate(name string, err error) error {
	found := linePrefix.FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(found[1]) // some errors have no line
	problem := err.Error()[len(found[0]):]
	switch {
	case strings.HasPrefix(problem, "unknown anchor"): // the library repeats the value, which may be a password
		return fmt.Errorf("%s: an alias has no anchor; a value that starts with * must be in quotes", name)
	case problem == "found character that cannot start any token":
		problem += "; indent with spaces, and put a value that starts with @, % or ` in quotes"
	case problem == "did not find expected alphabetic or numeric character":
		problem = "a value that starts with & or * must be in quotes"
	case strings.HasPrefix(problem, "mapping values are not allowed"):
		problem = "a value with a colon and a space must be in quotes; if the line is a key, check its indentation"
	case strings.HasPrefix(problem, "did not find expected"):
		problem += "; from this line on, check the indentation, and put values with brackets, braces or quotes in quotes"
	case problem == "found unknown escape character":
		problem += "; put a value with a backslash in single quotes"
	}
	return fmt.Errorf("%s:%d: %s", name, max(line, 1), problem)
}
