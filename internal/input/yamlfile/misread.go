package yamlfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// misread finds the first value that starts with a character that YAML takes for syntax. It does
// not repeat the value, which is often a password.
func misread(n *yaml.Node) (line int, problem string) {
	switch {
	case n.Kind == yaml.MappingNode && len(n.Content) > 0 && n.Content[0].Kind == yaml.MappingNode:
		return n.Line, "a value that starts with {{ must be in quotes"
	case !slices.Contains(standardTags, n.ShortTag()):
		return n.Line, "a value that starts with ! must be in quotes"
	case n.Kind == yaml.ScalarNode && n.Anchor != "" && n.ShortTag() == "!!null":
		return n.Line, "a value that starts with & must be in quotes"
	}
	for _, child := range n.Content {
		if line, problem := misread(child); problem != "" {
			return line, problem
		}
	}
	return 0, ""
}

var standardTags = []string{"!!map", "!!seq", "!!str", "!!int", "!!float", "!!bool", "!!null", "!!timestamp", "!!binary", "!!merge"}

var (
	typographic = regexp.MustCompile(`^(?:[“„”][^“„”]*[”“"]|[‘‚’][^‘‚]*[’‘']|[«»][^«»]*[«»])$`)
	// commentedSecret matches a line such as "password: #abc".
	commentedSecret = regexp.MustCompile(`(?i)(password|secret):\s+#\S`)
)

// doubts is like misread, for values with which a program could go on. lines are those of the file.
func doubts(name string, lines []string, root *yaml.Node) (errs []error) {
	aliased := map[*yaml.Node]bool{}
	Walk(root, func(n *yaml.Node) { aliased[n.Alias] = true })
	var line []rune // kept, because JSON can have all values in one line
	number := 0
	Walk(root, func(n *yaml.Node) {
		if n.Kind != yaml.ScalarNode || n.Line > len(lines) {
			return
		}
		if n.Line != number {
			line, number = []rune(lines[n.Line-1]), n.Line
		}
		if problem := doubt(n, line, aliased[n]); problem != "" {
			errs = append(errs, fmt.Errorf("%s:%d: %s", name, n.Line, problem))
		}
	})
	return errs
}

func doubt(n *yaml.Node, line []rune, aliased bool) string {
	// The library drops a ! that stands alone, so only the file shows it.
	startsWithBang := n.Column <= len(line) && line[n.Column-1] == '!'
	switch plain := n.Style == 0; {
	case startsWithBang && n.Style&yaml.TaggedStyle == 0:
		return "a value that starts with ! must be in quotes"
	case !plain:
		return ""
	case n.Anchor != "" && !aliased:
		return "a value that starts with & must be in quotes; if this is an anchor, nothing uses it, so remove it"
	case typographic.MatchString(n.Value):
		return "the typographic quotes would be part of the value; put it in quotes as the keyboard types them, ' or \""
	case strings.HasPrefix(n.Value, "\u00a0"):
		return nonBreakingSpace
	case n.Value == "" && commentedSecret.MatchString(string(line)):
		return "a value that starts with # must be in quotes"
	}
	return ""
}
