package yamlfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input"
)

// ErrEmpty is part of the error about a file that has only comments, or nothing.
var ErrEmpty = errors.New("the file is empty")

// Documents returns the root of each document in a file that is not empty. It refuses what YAML
// would read differently from what its author meant.
func Documents(name string, data []byte) ([]*yaml.Node, error) {
	documents, err := Parse(name, data)
	if err != nil {
		return nil, err
	}
	var roots []*yaml.Node
	for _, document := range documents {
		root := document.Content[0]
		if line, problem := misread(root); problem != "" {
			return nil, fmt.Errorf("%s:%d: %s", name, line, problem)
		}
		var discard any // only a full decoding refuses duplicate keys, and aliases that expand without end
		if err := root.Decode(&discard); err != nil {
			return nil, translate(name, err)
		}
		if discard != nil {
			roots = append(roots, root)
		}
	}
	return roots, nil
}

func nonEmptyDocuments(name string, data []byte) ([]*yaml.Node, error) {
	roots, err := Documents(name, data)
	if err == nil && len(roots) == 0 {
		err = fmt.Errorf("%s:1: %w", name, ErrEmpty)
	}
	return roots, err
}

// Parse returns the documents of a file with their comments, and checks only the syntax. It is for
// files that belong to other programs.
func Parse(name string, data []byte) ([]*yaml.Node, error) {
	text, err := input.Text(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if json.Valid([]byte(text)) {
		text = jsonAsYAML(text)
	}
	var documents []*yaml.Node
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		document := new(yaml.Node)
		if err := decoder.Decode(document); errors.Is(err, io.EOF) {
			return documents, nil
		} else if before, _, pasted := strings.Cut(text, ":\u00a0"); err != nil && pasted {
			return nil, fmt.Errorf("%s:%d: the space after the colon is a non-breaking one; type it again", name, 1+strings.Count(before, "\n"))
		} else if err != nil {
			return nil, translate(name, err)
		}
		documents = append(documents, document)
	}
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// jsonAsYAML rewrites what JSON allows and the YAML library refuses: \/, surrogate pairs, and tabs
// at the start of a line.
func jsonAsYAML(text string) string {
	return jsonString.ReplaceAllStringFunc(strings.ReplaceAll(text, "\t", " "), func(quoted string) string {
		var s string
		_ = json.Unmarshal([]byte(quoted), &s) // the whole text is valid
		return strconv.Quote(s)
	})
}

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
	case problem == "found unknown escape character":
		problem += "; put a value with a backslash in single quotes"
	}
	return fmt.Errorf("%s:%d: %s", name, max(line, 1), problem)
}
