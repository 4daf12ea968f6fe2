package typegen

import (
	"fmt"
	"go/ast"
	"go/token"
	"reflect"
	"strings"
)

// file turns the declarations in one file of the model into their public form.
type file struct {
	name, text string
	start      token.Pos
	inlined    inlined
}

func (f file) between(from, to token.Pos) string { return f.text[from-f.start : to-f.start] }

func (f file) code(n ast.Node) string { return f.between(n.Pos(), n.End()) }

func (f file) comment(c *ast.CommentGroup) string {
	if c == nil {
		return ""
	}
	return f.code(c) + "\n"
}

func (f file) function(decl *ast.FuncDecl) *declaration {
	name := decl.Name.Name
	if decl.Recv != nil {
		name = strings.TrimPrefix(f.code(decl.Recv.List[0].Type), "*") + "." + name
	}
	uses := append(identifiers(decl.Type), identifiers(decl.Body)...)
	return &declaration{file: f.name, names: []string{name}, code: f.comment(decl.Doc) + f.code(decl), uses: uses}
}

func (f file) typeOrValues(decl *ast.GenDecl) *declaration {
	d := &declaration{file: f.name, code: f.comment(decl.Doc) + f.code(decl), uses: identifiers(decl)}
	for _, spec := range decl.Specs {
		switch spec := spec.(type) {
		case *ast.ValueSpec:
			for _, name := range spec.Names {
				d.names = append(d.names, name.Name)
			}
			if named, ok := spec.Type.(*ast.Ident); ok && named.IsExported() {
				d.names = append(d.names, named.Name)
			}
		case *ast.TypeSpec:
			d.names = append(d.names, spec.Name.Name)
			if s, ok := spec.Type.(*ast.StructType); ok {
				d.code, d.uses = f.fields(spec.Name.Name, s.Fields.List)
				d.code = f.comment(decl.Doc) + f.between(decl.Pos(), s.Fields.Opening) + d.code
			}
		}
	}
	return d
}

// passingOn ends a struct that has fewer fields than the server's answer.
const passingOn = `
others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *%[1]s) UnmarshalJSON(data []byte) error {
	type plain %[1]s
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v %[1]s) MarshalJSON() ([]byte, error) {
	type plain %[1]s
	return v.others.marshal(plain(v))
}`

// fields returns the body of a struct, with the fields that are meant for users.
func (f file) fields(typeName string, all []*ast.Field) (code string, uses []string) {
	code, end := "{\n", "}"
	for _, field := range all {
		var tag reflect.StructTag
		if field.Tag != nil {
			tag = reflect.StructTag(strings.Trim(field.Tag.Value, "`"))
		}
		switch {
		case tag.Get("hidden") == "true", tag.Get("json") == "-": // no answer has it
		case tag.Get("client") == "-":
			end = fmt.Sprintf(passingOn, typeName)
		case f.inlined[f.code(field.Type)] != "":
			code += f.inlined[f.code(field.Type)] + "\n"
		default:
			code += f.field(field, tag) + "\n"
			uses = append(uses, identifiers(field.Type)...)
		}
	}
	return code + end, uses
}

// field prefers the description in the OpenAPI document to the comment, which is for Pleiad's developers.
func (f file) field(field *ast.Field, tag reflect.StructTag) string {
	code := f.comment(field.Doc)
	if doc := tag.Get("doc"); doc != "" {
		code = "// " + doc + "\n"
	}
	if values := tag.Get("enum"); values != "" {
		code += "// Values: " + strings.ReplaceAll(values, ",", ", ") + ".\n"
	}
	code += f.between(field.Pos(), field.Type.End())
	if name := tag.Get("json"); name != "" {
		code += " `json:\"" + name + "\"`"
	}
	return code
}

// identifiers returns the names in some code that may refer to a declaration of its package.
func identifiers(code ast.Node) (names []string) {
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			names = append(names, identifiers(n.X)...)
			return false
		case *ast.Ident:
			names = append(names, n.Name)
		}
		return true
	})
	return names
}
