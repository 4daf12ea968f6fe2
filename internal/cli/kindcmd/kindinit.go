package kindcmd

import (
	"cmp"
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

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/workstation"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/kinds"
)

//go:embed examplekinds
var exampleKinds embed.FS

const defaultExample = "nats"

var (
	notInType = regexp.MustCompile(`[^A-Z0-9]+`)
	// typeLine matches the type in the example's kind.yaml.
	typeLine = regexp.MustCompile(`(?m)^type: .*$`)
)

func kindInit(s *kit.Session) *cobra.Command {
	var clusterType, example string
	c := &cobra.Command{
		Use: "init DIRECTORY", Short: "Write a working kind to start from", Args: kit.Args(1, 1),
		Long: `Write the folder of a small kind that works as it is, with software from Debian and mutual TLS.
The example nats has no state. The example etcd has data disks and members that vote.

The command needs no server, and replaces no file.`,
		Example:           "  pleiad kind init ./broker\n  pleiad kind init ./store --example etcd",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
		RunE: func(c *cobra.Command, args []string) error {
			dir, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}
			if clusterType = string(types.ClusterTypeOf(clusterType)); !c.Flags().Changed("type") {
				clusterType = strings.Trim(notInType.ReplaceAllString(strings.ToUpper(filepath.Base(dir)), "_"), "_")
			}
			files, err := exampleFiles(cmp.Or(example, defaultExample), clusterType)
			if err != nil {
				return err
			}
			if err := writeNewFiles(dir, files); err != nil {
				return err
			}
			return printNewKind(s.Out, args[0], clusterType, slices.Sorted(maps.Keys(files)))
		},
	}
	c.Flags().StringVarP(&clusterType, "type", "k", "", "`NAME` of the cluster type (default: the directory's name in capitals)")
	c.Flags().StringVar(&example, "example", defaultExample, "`NAME` of the example: nats, or etcd for one that keeps state")
	flagvalue.Define(c.Flags(), "example", "keyword nats|etcd")
	return c
}

// exampleFiles returns the files of the example by path, with another type.
func exampleFiles(example, clusterType string) (map[string]string, error) {
	folder, err := fs.Sub(exampleKinds, "examplekinds/"+example)
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	err = fs.WalkDir(folder, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := userfile.ReadIn(folder, name, userfile.Small)
		files[name] = string(content)
		return err
	})
	if err != nil {
		return nil, err
	}
	files["kind.yaml"] = typeLine.ReplaceAllLiteralString(files["kind.yaml"], "type: "+clusterType)
	addSchemas(files)
	return files, checkTypeName(folder, files["kind.yaml"], clusterType)
}

// checkTypeName loads an example with another kind.yaml.
func checkTypeName(example fs.FS, spec, clusterType string) error {
	definition, err := kinds.Definition(example)
	if err != nil {
		return err
	}
	definition["kind.yaml"] = spec
	switch k, err := declared.Load(definition); {
	case err != nil:
		return kit.Usagef("%q cannot be the name of a type: %w; choose another with --type", clusterType, err)
	case string(k.Type()) != clusterType, clusterType == clustercmd.DefaultClusterType:
		return kit.Usagef("%q cannot be the name of a type; choose another with --type", clusterType)
	}
	return nil
}

// writeNewFiles writes all files into dir, or none if one of them exists.
func writeNewFiles(dir string, files map[string]string) error {
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		switch _, err := os.Lstat(filepath.Join(dir, name)); {
		case err == nil:
			return kit.WithAction(fmt.Errorf("%s exists", filepath.Join(dir, name)), "choose another directory")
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

func printNewKind(out *kit.Printer, dir, clusterType string, files []string) error {
	if out.Format.Structured() {
		return out.PrintDocument(map[string]any{"directory": dir, "type": clusterType, "files": files})
	}
	if !filepath.IsAbs(dir) && !strings.HasPrefix(dir, ".") { // a bare word could name a kind that ships
		dir = "./" + dir
	}
	image := strings.ReplaceAll(strings.ToLower(clusterType), "_", "-")
	out.Say(`Wrote %s into %s. Next:

  pleiad kind check %[2]s
  sudo pleiad kind try %[2]s

When it works, offer it to users:

  sudo pleiad image build %[2]s --file %[3]s.tar
  pleiad image create %[3]s.tar --name %[3]s
  pleiad deployment enable-cluster-type --type %[4]s --image-id %[3]s
  pleiad cluster create --name demo --type %[4]s`, strings.Join(files, ", "), pathWord(dir), image, clusterType)
	return nil
}

var plainPath = regexp.MustCompile(`^[\w./:-]+$`)

// pathWord returns a path as one word of a command.
func pathWord(path string) string {
	if plainPath.MatchString(filepath.ToSlash(path)) {
		return path
	}
	return workstation.Quote(path)
}
