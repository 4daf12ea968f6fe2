package filecmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

func init() {
	kit.Register(kit.ForEveryone, exportCommand)
	kit.Register(kit.ForEveryone, schemaCommand)
}

func exportCommand(s *kit.Session) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "export [KIND] [NAME]", Short: "Write objects as files", Args: kit.Args(0, 2),
		Long: `Print all objects that you may view, or those of one kind or name, as YAML for "pleiad apply".
Secrets appear as the names of environment variables.`,
		Example: `  pleiad export --dir production/
  pleiad export cluster demo
  pleiad export --tenant acme --project web`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		export, err := exportFiles(ctx, s, api, args)
		switch {
		case err != nil:
			return err
		case dir != "":
			return writeExport(s.Out, dir, export.Documents)
		case s.Out.Format == kit.FormatJSON:
			return s.Out.PrintDocument(export)
		}
		_, err = io.WriteString(s.Out.W, exportText(export.Documents))
		return err
	})
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.StringVar(&dir, "dir", "", "write a file for each kind into this new or empty `DIRECTORY`")
		f.StringVarP(&s.Scope.TenantName, "tenant", "t", "", "export only the tenant with this `NAME`, and what it has")
		f.StringVarP(&s.Scope.ProjectName, "project", "p", "", "export only the project with this `NAME`, and what it has")
	})
	return c
}

func exportFiles(ctx context.Context, s *kit.Session, api *client.Client, args []string) (*types.FileExport, error) {
	args = append(args, "", "")
	kind, name := strings.TrimSuffix(args[0], "s"), args[1] // no kind ends in s, so a plural works too
	in, err := s.Scope.Path(ctx)
	if err != nil {
		return nil, err
	}
	export, err := api.Files.Export(ctx, client.Filter{Field: "kind", Value: kind}, client.Filter{Field: "name", Value: name}, client.Filter{Field: "in", Value: in})
	if err != nil {
		return nil, err
	}
	for _, warning := range export.Warnings {
		_, _ = fmt.Fprintln(s.Env.Stderr, "Warning:", kit.OneLine(warning))
	}
	if name != "" && len(export.Documents) == 0 {
		return nil, kit.WithAction(fmt.Errorf("there is no %s %q to export", kind, name), "omit the name to see all")
	}
	return export, nil
}

func exportText(documents []types.ExportedDocument) string {
	return kit.Joined(documents, "---\n", func(d types.ExportedDocument) string { return d.YAML })
}

// writeExport never replaces a file, which may have comments or secrets' references that an export does not know.
func writeExport(out *kit.Printer, dir string, documents []types.ExportedDocument) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return folderfile.IsYAML(e.Name()) && !strings.HasPrefix(e.Name(), ".") }) {
		return kit.WithAction(fmt.Errorf("%s already has files; nothing was written", dir), "choose a new directory")
	}
	byFile := map[string][]types.ExportedDocument{}
	for _, d := range documents {
		name := filepath.Base(strings.ToLower(d.Kind)) + ".yaml"
		byFile[name] = append(byFile[name], d)
	}
	for name, own := range byFile {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(exportText(own)), 0o640); err != nil {
			return err
		}
	}
	out.Say("Wrote %s into %s.", model.Count(len(documents), "object"), dir)
	return nil
}

func schemaCommand(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "schema", Short: "Print the JSON Schema of the files that describe objects", Args: kit.Args(0, 0),
		Long: `Print the JSON Schema of the files for "pleiad apply". An editor with the YAML language server then
completes and checks their keys, if they start with a line such as this:

  # yaml-language-server: $schema=schema.json`,
		Example: "  pleiad schema > production/schema.json",
		RunE: func(*cobra.Command, []string) error {
			schema, err := manifest.Schema()
			if err == nil {
				_, err = s.Env.Stdout.Write(schema)
			}
			return err
		},
	}
}
