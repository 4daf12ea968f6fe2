package manual

import (
	"fmt"
	"html/template"
	"path"
	"regexp"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// document is a rendered page.
type document struct {
	Title    string
	Body     template.HTML
	Sections []section
}

// section is a heading with everything up to the next one.
type section struct {
	link
	Level int
	Links []link
	text  string
}

type link struct{ Title, Address string }

// markdown leaves out raw HTML. It aligns cells with attributes, because the Content-Security-Policy
// forbids inline styles.
var markdown = goldmark.New(goldmark.WithExtensions(
	extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))))

// focusable lets people scroll wide blocks with the keyboard.
var focusable = strings.NewReplacer("<pre>", `<pre tabindex="0">`, "<table>", `<table tabindex="0">`)

// render converts one of the files to HTML.
func render(file string, files map[string][]byte) (document, error) {
	source := files[file]
	root := markdown.Parser().Parse(text.NewReader(source))
	if _, ok := root.FirstChild().(*ast.Heading); !ok {
		return document{}, fmt.Errorf("%s does not start with a heading", file)
	}
	resolveLinks(root, file, files)
	sections := split(root, source, address(file))
	var body strings.Builder
	if err := markdown.Renderer().Render(&body, source, root); err != nil {
		return document{}, fmt.Errorf("%s: %w", file, err)
	}
	return document{sections[0].Title, template.HTML(focusable.Replace(body.String())), sections}, nil
}

// resolveLinks turns paths of files into addresses. A link to a file that the manual does not
// include, such as source code, becomes plain text.
func resolveLinks(root ast.Node, file string, files map[string][]byte) {
	resolve := func(destination []byte) (resolved []byte, found bool) {
		name, _, _ := strings.Cut(string(destination), "#")
		if name == "" || strings.Contains(name, ":") {
			return destination, true
		}
		target := path.Join(path.Dir(file), name)
		_, found = files[target]
		return append([]byte(address(target)), destination[len(name):]...), found
	}
	for _, image := range find[*ast.Image](root) {
		image.Destination, _ = resolve(image.Destination)
	}
	for _, l := range find[*ast.Link](root) {
		var found bool
		if l.Destination, found = resolve(l.Destination); !found {
			unwrap(l)
		}
	}
}

// unwrap replaces a node with its children.
func unwrap(n ast.Node) {
	parent := n.Parent()
	for n.HasChildren() {
		parent.InsertBefore(parent, n, n.FirstChild())
	}
	parent.RemoveChild(parent, n)
}

// split gives each heading its anchor, and returns the sections of a page.
func split(root ast.Node, source []byte, pageAddress string) []section {
	var sections []section
	used := anchors{}
	for block := root.FirstChild(); block != nil; block = block.NextSibling() {
		content := plainText(block, source)
		if heading, ok := block.(*ast.Heading); ok {
			anchor := used.add(content)
			heading.SetAttributeString("id", anchor)
			sections = append(sections, section{link: link{content, pageAddress + "#" + anchor}, Level: heading.Level})
			continue
		}
		current := &sections[len(sections)-1]
		current.text += content + " "
		for _, l := range find[*ast.Link](block) {
			current.Links = append(current.Links, link{plainText(l, source), string(l.Destination)})
		}
	}
	return sections
}

// anchors names headings as GitHub does. goldmark's own names differ, for example in underscores.
type anchors map[string]int

var notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)

func (used anchors) add(heading string) string {
	name := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
	if used[name]++; used[name] > 1 {
		return fmt.Sprintf("%s-%d", name, used[name]-1)
	}
	return name
}

// plainText returns what a reader sees of a node, on one line.
func plainText(root ast.Node, source []byte) string {
	var out strings.Builder
	for _, n := range find[ast.Node](root) {
		if n.Type() == ast.TypeBlock {
			out.WriteByte(' ')
		}
		switch n := n.(type) {
		case *ast.FencedCodeBlock, *ast.CodeBlock:
			out.Write(n.Lines().Value(source))
		case *ast.Text:
			out.Write(util.UnescapePunctuations(n.Value(source)))
			if n.SoftLineBreak() || n.HardLineBreak() {
				out.WriteByte(' ')
			}
		}
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

// find returns the nodes of one type in a tree, in reading order.
func find[T ast.Node](root ast.Node) (found []T) {
	if n, ok := root.(T); ok {
		found = append(found, n)
	}
	for child := root.FirstChild(); child != nil; child = child.NextSibling() {
		found = append(found, find[T](child)...)
	}
	return found
}
