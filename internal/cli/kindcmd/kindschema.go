package kindcmd

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

var schemaNames = []string{"kind", "recipe", "addon"}

func kindSchema(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "schema [kind|recipe|addon]", Short: "Print a JSON Schema for your editor", Args: kit.Args(0, 1), ValidArgs: schemaNames,
		Long: `Print the JSON Schema of kind.yaml, recipe.yaml or addon.yaml. An editor with the YAML language
server then completes and checks the keys, if the file starts with a line such as this:

  # yaml-language-server: $schema=.schemas/kind.json`,
		Example: "  pleiad kind schema recipe",
		RunE: func(_ *cobra.Command, args []string) error {
			name, err := kit.KeywordOf("the argument", folderfile.Stem(cmp.Or(append(args, schemaNames[0])...)), schemaNames...)
			if err != nil {
				return err
			}
			schema, err := yamlfile.Schema(name + ".yaml")
			if err == nil {
				_, err = s.Env.Stdout.Write(schema)
			}
			return err
		},
	}
}

// addSchemas adds the schemas to a new folder. Only the command line for Linux has that of the recipe.
func addSchemas(files map[string]string) {
	for _, name := range schemaNames {
		file, target := name+".yaml", ".schemas/"+name+".json"
		if schema, err := yamlfile.Schema(file); err == nil && files[file] != "" {
			files[target], files[file] = string(schema), "# yaml-language-server: $schema="+target+"\n"+files[file]
		}
	}
}
