package cli

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/kinds"
)

//go:embed examplekind
var exampleKind embed.FS

var (
	notInType = regexp.MustCompile(`[^A-Z0-9]`)
	// typeLine matches the type in the example's kind.yaml.
	typeLine = regexp.MustCompile(`(?m)^type: .*$`)
)

func kindInit(s *session) *cobra.Command {
	var clusterType string
	c := &cobra.Command{
		Use: "init DIRECTORY", Short: "Write a working kind to start from", Args: args(1, 1),
		Long: `Write the folder of a small kind that works as it is: NATS servers from Debian, with mutual TLS.
The command needs no server, and replaces no file.`,
		Example:           "  pleiad kind init ./broker",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
		RunE: func(c *cobra.Command, args []string) error {
			dir, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}
			if clusterType = strings.ToUpper(clusterType); !c.Flags().Changed("type") {
				clusterType = notInType.ReplaceAllString(strings.ToUpper(filepath.Base(dir)), "")
			}
			files, err := exampleFiles(clusterType)
			if err != nil {
				return err
			}
			if err := writeNewFiles(dir, files); err != nil {
				return err
			}
			return printNewKind(s.out, args[0], clusterType, slices.Sorted(maps.Keys(files)))
		},
	}
	c.Flags().StringVarP(&clusterType, "type", "k", "", "`NAME` of the cluster type (default: the directory's name in capitals)")
	return c
}

// exampleFiles returns the files of the example by path, with another type.
func exampleFiles(clusterType string) (map[string]string, error) {
	folder, err := fs.Sub(exampleKind, "examplekind")
	if err != nil {
		return nil, err
	}
	files, err := kinds.Definition(folder)
	if err != nil {
		return nil, err
	}
	files["kind.yaml"] = typeLine.ReplaceAllLiteralString(files["kind.yaml"], "type: "+clusterType)
	switch k, err := declared.Load(files); {
	case err != nil:
		return nil, usagef("%q cannot be the name of a type: %w; choose another with --type", clusterType, err)
	case string(k.Type()) != clusterType, clusterType == defaultClusterType:
		return nil, usagef("%q cannot be the name of a type; choose another with --type", clusterType)
	}
	for _, name := range []string{"recipe.yaml", "test/prove.sh"} {
		content, err := fs.ReadFile(folder, name)
		if err != nil {
			return nil, err
		}
		files[name] = string(content)
	}
	return files, nil
}

// writeNewFiles writes all files into dir, or none if one of them exists.
func writeNewFiles(dir string, files map[string]string) error {
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		switch _, err := os.Lstat(filepath.Join(dir, name)); {
		case err == nil:
			return withAction(fmt.Errorf("%s exists", filepath.Join(dir, name)), "choose another directory")
		case !errors.Is(err, fs.ErrNotExist):
			return err
		}
	}
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(files[name]), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func printNewKind(out *printer, dir, clusterType string, files []string) error {
	if out.format.structured() {
		return out.printDocument(map[string]any{"directory": dir, "type": clusterType, "files": files})
	}
	if !filepath.IsAbs(dir) && !strings.HasPrefix(dir, ".") { // a bare word could name a kind that ships
		dir = "./" + dir
	}
	image := strings.ToLower(clusterType)
	out.say(`Wrote %s into %s. Next:

  pleiad kind check %[2]s
  sudo pleiad image build %[2]s --file %[3]s.tar
  pleiad image create %[3]s.tar --name %[3]s
  pleiad cluster create --name demo --type %[4]s`, strings.Join(files, ", "), dir, image, clusterType)
	return nil
}
