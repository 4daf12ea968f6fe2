package settings

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// entry is one key of the file. Its value stays a node, so that YAML does not turn the text
// 1.10 into the number 1.1.
type entry struct {
	file, key string
	line      int
	value     *yaml.Node
}

func (e entry) place() string { return fmt.Sprintf("%s:%d", e.file, e.line) }

func readFile(file string) ([]entry, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read the server's settings: %w", err)
	}
	return parse(file, content)
}

// parse returns the entries of all documents in a file.
func parse(file string, content []byte) ([]entry, error) {
	roots, err := yamlfile.Documents(file, content)
	if err != nil {
		return nil, err
	}
	var entries []entry
	lines := map[string]int{}
	for _, root := range roots {
		if root.Kind != yaml.MappingNode {
			return nil, fmt.Errorf(`%s:%d: each setting must have the form "key: value", with a space after the colon`, file, root.Line)
		}
		for i := 0; i < len(root.Content); i += 2 {
			e := entry{file: file, key: root.Content[i].Value, line: root.Content[i].Line, value: resolve(root.Content[i+1])}
			if first, ok := lines[e.key]; ok {
				return nil, fmt.Errorf("%s: %s is already set in line %d; remove one of them", e.place(), e.key, first)
			}
			lines[e.key] = e.line
			entries = append(entries, e)
		}
	}
	return entries, nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// assign gives a flag the entry's value. A key without a value keeps the default.
func (e entry) assign(f *pflag.Flag) error {
	refuse := func(was string) error {
		return fmt.Errorf("%s: %s must be %s (was %s)", e.place(), e.key, expected(f), was)
	}
	list, takesList := f.Value.(pflag.SliceValue)
	switch {
	case isNull(e.value):
		return nil
	case e.value.Kind == yaml.MappingNode:
		return refuse("a mapping")
	case e.value.Kind == yaml.SequenceNode && !takesList:
		return refuse("a list")
	case e.value.Kind == yaml.SequenceNode:
		var items []string
		for _, item := range e.value.Content {
			if item = resolve(item); item.Kind != yaml.ScalarNode || item.Value == "" {
				return refuse(fmt.Sprintf("a list whose item in line %d is empty or not text", item.Line))
			}
			items = append(items, item.Value)
		}
		return list.Replace(items)
	}
	text := e.value.Value
	if isPath(f) && text != "" && !filepath.IsAbs(text) {
		text = filepath.Join(filepath.Dir(e.file), text) // a service has no useful working directory
	}
	if set(f, text) != nil {
		return refuse(fmt.Sprintf("%q", text))
	}
	return nil
}

func isPath(f *pflag.Flag) bool {
	placeholder, _ := pflag.UnquoteUsage(f)
	return placeholder == "FILE" || placeholder == "DIRECTORY"
}
