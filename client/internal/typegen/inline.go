package typegen

import (
	"go/ast"
	"strings"
)

// inlined has the code of the fields of each alias for an instance of a generic struct, by the alias. A struct that embeds
// such an alias gets these fields as its own, because programs could not set a promoted field in a literal.
type inlined map[string]string

// add reads a file that has both the generic structs and their aliases.
func (all inlined) add(f file, syntax *ast.File) {
	specs := map[string]*ast.TypeSpec{}
	for n := range ast.Preorder(syntax) {
		if spec, ok := n.(*ast.TypeSpec); ok {
			specs[spec.Name.Name] = spec
		}
	}

	for name, alias := range specs {
		instance, ok := alias.Type.(*ast.IndexListExpr)
		if !ok {
			continue
		}

		generic := specs[f.code(instance.X)]
		var arguments []string
		for i, parameter := range generic.TypeParams.List[0].Names {
			arguments = append(arguments, " "+parameter.Name+" `", " "+f.code(instance.Indices[i])+" `")
		}

		code, _ := f.fields(name, generic.Type.(*ast.StructType).Fields.List)
		all[name] = strings.NewReplacer(arguments...).Replace(strings.Trim(code, "{}\n"))
	}
}
