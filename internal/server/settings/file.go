package settings

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/input/userfile"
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

// flag returns the flag that the key names in any spelling, or nil.
func (e entry) flag(flags *pflag.FlagSet) *pflag.Flag {
	name, _ := input.Keyword(e.key, namesOf(flags)...) // no flag has the empty name
	return flags.Lookup(name)
}

func readFile(file string) ([]entry, error) {
	content, err := userfile.Read(file, userfile.Medium)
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
	for _, root := range roots {
		if root.Kind != yaml.MappingNode {
			return nil, fmt.Errorf(`%s:%d: each setting must have the form "key: value", with a space after the colon`, file, root.Line)
		}
		for i := 0; i < len(root.Content); i += 2 {
			e := entry{file: file, key: root.Content[i].Value, line: root.Content[i].Line, value: resolve(root.Content[i+1])}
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
	if isNull(e.value) {
		return nil
	}
	text, err := e.text(f)
	if err == nil {
		err = set(f, text)
	}
	if err != nil {
		return fmt.Errorf("%s: %s: %w", e.place(), e.key, err)
	}
	return nil
}

// Resolver is the value of a flag that only sometimes names a file.
type Resolver interface {
	// Resolve returns text with a relative path in it starting in dir.
	Resolve(dir, text string) (string, error)
}

// text returns the value as a flag would have it. Paths start beside the file, because a service has no
// useful working directory.
func (e entry) text(f *pflag.Flag) (string, error) {
	_, takesList := f.Value.(pflag.SliceValue)
	resolver, resolves := flagvalue.Plain(f).Value.(Resolver)
	switch dir := filepath.Dir(e.file); {
	case e.value.Kind == yaml.MappingNode:
		return "", errors.New("takes no keys of its own; write the value after the colon")
	case e.value.Kind == yaml.SequenceNode && !takesList:
		return "", errors.New("takes one value, and not a list; put a value that starts with [ in quotes")
	case e.value.Kind == yaml.SequenceNode:
		return joinItems(e.value.Content)
	case resolves:
		return resolver.Resolve(dir, e.value.Value)
	case flagvalue.RuleOf(f).Type == input.TypeFile:
		return userfile.Path(dir, e.value.Value)
	}
	return e.value.Value, nil
}

func joinItems(nodes []*yaml.Node) (string, error) {
	var items []string
	for _, item := range nodes {
		if item = resolve(item); item.Kind != yaml.ScalarNode || item.Value == "" {
			return "", fmt.Errorf("the item in line %d is empty or not text; remove it, or put it in quotes", item.Line)
		}
		items = append(items, item.Value)
	}
	return strings.Join(items, ","), nil
}
