package kubeconfig

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// File is a user's kubeconfig. It is edited as a tree of YAML nodes, because client-go's types
// would lose its comments and change the numbers in its extensions.
type File struct {
	name      string
	comments  []string
	documents []*yaml.Node // kubectl reads only the first
}

// sections are the lists of a kubeconfig. replaced has the fields of an entry that say where a
// cluster is and who the user is. Other fields, such as namespace and proxy-url, are the user's own.
var sections = []struct {
	list, body string
	replaced   []string
}{
	{"clusters", "cluster", []string{"server", "certificate-authority", "certificate-authority-data", "insecure-skip-tls-verify"}},
	{"users", "user", []string{"exec", "auth-provider", "token", "tokenFile", "username", "password",
		"client-certificate", "client-certificate-data", "client-key", "client-key-data"}},
	{"contexts", "context", []string{"cluster", "user"}},
}

// Parse reads a kubeconfig, which may be empty. name is the file's name in errors.
func Parse(name string, content []byte) (*File, error) {
	documents, err := yamlfile.Parse(name, content)
	if err != nil {
		return nil, err
	}
	if len(documents) == 0 {
		documents = []*yaml.Node{{Kind: yaml.DocumentNode, Content: []*yaml.Node{{}}}}
	}
	f := &File{name: name, documents: documents}
	valid := become(f.root(), yaml.MappingNode)
	for _, s := range sections {
		if list := field(f.root(), s.list); valid && list != nil {
			valid = become(list, yaml.SequenceNode)
		}
	}
	if !valid {
		return nil, fmt.Errorf("%s is not a kubeconfig: it must have lists of clusters, users and contexts", name)
	}
	text, _ := input.Text(content) // yamlfile has accepted it
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "#") {
			f.comments = append(f.comments, line)
		}
	}
	return f, nil
}

func (f *File) root() *yaml.Node { return f.documents[0].Content[0] }

// Destination says which cluster the entries of one name lead to.
type Destination struct {
	Server, CA string
	// PluginArgs are the arguments of the user's credential plugin.
	PluginArgs []string
}

// Current returns the name of the current context.
func (f *File) Current() string { return valueOf(field(f.root(), "current-context")) }

// Destination returns where the entries of a name lead, and whether the file has any.
func (f *File) Destination(name string) (d Destination, found bool) {
	for _, s := range sections {
		found = found || f.entry(s.list, name) != nil
	}
	cluster := field(f.entry("clusters", name), "cluster")
	d.Server, d.CA = valueOf(field(cluster, "server")), valueOf(field(cluster, "certificate-authority-data"))
	if args := field(field(field(f.entry("users", name), "user"), "exec"), "args"); args != nil {
		for _, arg := range args.Content {
			d.PluginArgs = append(d.PluginArgs, arg.Value)
		}
	}
	return d, found
}

func (f *File) entry(list, name string) *yaml.Node {
	if entries := field(f.root(), list); entries != nil {
		for _, e := range entries.Content {
			if valueOf(field(e, "name")) == name {
				return e
			}
		}
	}
	return nil
}

// Merge stores the current context of a rendered kubeconfig, with its cluster and its user, under
// a name, and makes it the current context. It takes over nodes of added.
func (f *File) Merge(added *File, name string) error {
	for _, key := range []string{"apiVersion", "kind"} {
		if field(f.root(), key) == nil {
			setField(f.root(), key, field(added.root(), key))
		}
	}
	for _, s := range sections {
		body := field(added.entry(s.list, added.Current()), s.body)
		if s.body == "context" {
			setField(body, "cluster", scalar(name))
			setField(body, "user", scalar(name))
		}
		into, err := f.editableBody(s.list, s.body, name)
		if err != nil {
			return fmt.Errorf("%s: the %s %s %w", f.name, s.body, name, err)
		}
		for _, key := range s.replaced {
			setField(into, key, field(body, key))
		}
	}
	setField(f.root(), "current-context", scalar(name))
	return nil
}

// editableBody returns the settings of an entry, which it adds if necessary.
func (f *File) editableBody(list, body, name string) (*yaml.Node, error) {
	entry := f.entry(list, name)
	if entry == nil {
		entry = &yaml.Node{Kind: yaml.MappingNode}
		setField(entry, "name", scalar(name))
		entries := ensureField(f.root(), list, yaml.SequenceNode)
		if len(entries.Content) == 0 {
			entries.Style = 0 // kubectl writes an empty list as []
		}
		entries.Content = append(entries.Content, entry)
	}
	settings := ensureField(entry, body, yaml.MappingNode)
	switch {
	case hasAnchor(entry):
		return nil, errors.New("has a YAML anchor or alias, so a change could affect other entries; remove or rename the entry")
	case !become(settings, yaml.MappingNode):
		return nil, errors.New("is not valid; remove the entry")
	}
	return settings, nil
}

// Bytes returns the content of the file.
func (f *File) Bytes() ([]byte, error) {
	var b bytes.Buffer
	encoder := yaml.NewEncoder(&b)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent() // as kubectl does
	if f.root().Style == yaml.FlowStyle {
		useBlocks(f.root())
	}
	for _, document := range f.documents {
		yamlfile.Walk(document, unfold)
		if err := encoder.Encode(document); err != nil {
			return nil, fmt.Errorf("%s: %w", f.name, err)
		}
	}
	if err := encoder.Close(); err != nil {
		return nil, fmt.Errorf("%s: %w", f.name, err)
	}
	// The library drops comments that belong to no node, and a replaced field takes its comments with it.
	for _, comment := range f.comments {
		if !bytes.Contains(b.Bytes(), []byte(comment)) {
			b.WriteString(comment + "\n")
		}
	}
	if _, err := Parse(f.name, b.Bytes()); err != nil {
		return nil, fmt.Errorf("%s has YAML that cannot be rewritten safely; use another file", f.name)
	}
	return b.Bytes(), nil
}

// unfold writes a text with | in place of >, to which the library adds empty lines.
func unfold(n *yaml.Node) {
	if n.Style&yaml.FoldedStyle != 0 {
		n.Style ^= yaml.FoldedStyle | yaml.LiteralStyle
	}
}
