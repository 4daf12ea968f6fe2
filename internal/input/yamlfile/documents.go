package yamlfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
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
	roots, err := readRoots(name, data)
	var nodes []*yaml.Node
	for _, r := range roots {
		if len(r.doubts) > 0 {
			return nil, errors.Join(r.doubts...)
		}
		nodes = append(nodes, r.Node)
	}
	return nodes, err
}

// root is the content of a document, with the values that YAML has probably misread.
type root struct {
	*yaml.Node
	doubts []error
}

func readRoots(name string, data []byte) ([]root, error) {
	text, err := textOf(name, data)
	if err != nil {
		return nil, err
	}
	documents, err := parse(text)
	if err != nil {
		documents, err = parseRewritten(text)
	}
	if err != nil {
		return nil, explainSyntax(name, text, err)
	}
	var roots []root
	lines := strings.Split(text, "\n")
	for _, document := range documents {
		content := document.Content[0]
		if line, problem := misread(content); problem != "" {
			return nil, fmt.Errorf("%s:%d: %s", name, line, problem)
		}
		var discard any // only a full decoding refuses duplicate keys, and aliases that expand without end
		if err := content.Decode(&discard); err != nil {
			return nil, translate(name, err)
		}
		if discard != nil {
			roots = append(roots, root{content, doubts(name, lines, content)})
		}
	}
	return roots, nil
}

func nonEmptyDocuments(name string, data []byte) ([]root, error) {
	roots, err := readRoots(name, data)
	if err == nil && len(roots) == 0 {
		err = fmt.Errorf("%s:1: %w", name, ErrEmpty)
	}
	return roots, err
}

// Parse returns the documents of a file with their comments, and checks only the syntax. It is for
// files that belong to other programs.
func Parse(name string, data []byte) ([]*yaml.Node, error) {
	text, err := textOf(name, data)
	if err != nil {
		return nil, err
	}
	documents, err := parse(text)
	if err != nil {
		return nil, explainSyntax(name, text, err)
	}
	return documents, nil
}

// CheckSyntax is like Parse, and also accepts what only this package's YAML library refuses.
func CheckSyntax(name string, data []byte) error {
	if _, err := parseRewritten(string(data)); err == nil {
		return nil
	}
	_, err := Parse(name, data)
	return err
}

// Walk calls visit for a node and for all nodes in it. It does not follow aliases.
func Walk(n *yaml.Node, visit func(*yaml.Node)) {
	visit(n)
	for _, child := range n.Content {
		Walk(child, visit)
	}
}

func textOf(name string, data []byte) (string, error) {
	text, err := input.Text(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	if json.Valid([]byte(text)) {
		text = jsonAsYAML(text)
	}
	return text, nil
}

func parse(text string) (documents []*yaml.Node, _ error) {
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		document := new(yaml.Node)
		if err := decoder.Decode(document); errors.Is(err, io.EOF) {
			return documents, nil
		} else if err != nil {
			return nil, err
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
