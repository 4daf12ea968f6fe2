package clustercmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

// importFlags are those of "cluster import", and of "cluster create" with --import.
type importFlags struct {
	source, passwordFile string
	spec                 types.ClusterImportSpec
	dryRun, noWait       bool
	// isPartOfCreation is set if scripts expect only the new cluster in the output.
	isPartOfCreation bool
}

func clusterImport(s *kit.Session) *cobra.Command {
	var f importFlags
	c := nouns.Clusters.ObjectCommand(s, "import", "Import a dump or a running server into an empty database", nil)
	c.Use, c.Args = "import ID|NAME FILE|URL", kit.Args(2, 2)
	c.Long = `Load a file, or copy a server to which a node of the cluster then connects. Pleiad first rehearses
the import, and lists what cannot be carried over. An import that fails changes nothing.`
	c.Example = `  pleiad cluster import db shop.dump
  pleiad cluster import db postgresql://shop@old.example.com/shop --password-file password.txt --follow
  pleiad cluster import cache dump.rdb`
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		f.source = args[1]
		if err := f.read(s.Prompt, "password-file"); err != nil {
			return err
		}
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		return f.run(ctx, s, api, found)
	})

	set := c.Flags()
	set.StringVar(&f.passwordFile, "password-file", "", "read the server's password from `FILE`")
	set.StringVar(&f.spec.Database, "database", "", "`NAME` of the database that gets the data (default: that of 'pleiad cluster env CLUSTER')")
	set.BoolVar(&f.spec.Follow, "follow", false, "keep applying the server's changes, until 'pleiad cluster run CLUSTER cut-over'")
	set.BoolVar(&f.dryRun, "dry-run", false, "only rehearse, and list what cannot be carried over")
	kit.NoWaitFlag(c, &f.noWait)
	return c
}

func (f *importFlags) addToCreate(c *cobra.Command) {
	f.isPartOfCreation = true
	kit.FlagGroup(c, "Importing", func(set *pflag.FlagSet) {
		set.StringVar(&f.source, "import", "", "`SOURCE` of a database's first data: a dump, or the URL of a server; see 'pleiad cluster import --help'")
		set.StringVar(&f.passwordFile, "import-password-file", "", "read that server's password from `FILE`")
		set.BoolVar(&f.spec.Follow, "follow", false, "keep applying that server's changes")
	})
	c.MarkFlagsMutuallyExclusive("import", "from-backup")
	c.MarkFlagsMutuallyExclusive("import", "no-wait")
}

// readForCreate refuses a mistake before the cluster exists. k is nil if the type is not known.
func (f *importFlags) readForCreate(p *kit.Prompter, k *types.ClusterKind) error {
	switch {
	case f.source == "" && (f.passwordFile != "" || f.spec.Follow):
		return kit.Usagef("--import-password-file and --follow need --import")
	case f.source == "":
		return nil
	case k != nil && !k.Has(types.FeatureImports):
		return kit.Usagef("type %s cannot import data; omit --import", k.Type)
	}
	return f.read(p, "import-password-file")
}

func (f *importFlags) isFile() bool { return !strings.Contains(f.source, "://") }

// read checks the source, and gets its password.
func (f *importFlags) read(p *kit.Prompter, passwordFlag string) (err error) {
	if f.isFile() {
		if f.spec.Follow || f.passwordFile != "" {
			return kit.Usagef("--follow and --%s need the URL of a server, and %s is a file", passwordFlag, f.source)
		}
		_, err = os.Stat(f.source)
		return err
	}

	f.spec.URL = f.source
	checked, err := model.ClusterImportSpec{URL: f.source}.Checked()
	if err != nil {
		return err
	}
	if f.passwordFile != "" || p.Attended() && checked.Server.User != "" {
		f.spec.Password, err = p.ReadSecret(f.passwordFile, passwordFlag, "Password of "+checked.Server.User)
	}
	return err
}

// run rehearses the import, and then starts it.
func (f *importFlags) run(ctx context.Context, s *kit.Session, api *client.Client, cl kit.Ref) error {
	if f.isFile() {
		upload, err := s.Upload(f.source, func(body io.Reader) (*types.Task, error) { return api.Clusters.UploadImport(ctx, cl.ID, body) })
		if err != nil {
			return err
		}
		f.spec.FileID = upload.ID
	}

	rehearsal, err := f.rehearse(ctx, s, api, cl)
	if err != nil {
		return err
	}
	if f.dryRun {
		return f.report(s, rehearsal, "The import into "+cl.Name+" would work.")
	}
	if len(rehearsal.Steps[0].Warnings) > 0 {
		if err := s.Prompt.Confirm("import the rest into cluster " + cl.Name); err != nil {
			return err
		}
	}

	task, err := api.Clusters.Import(ctx, cl.ID, f.spec)
	if err != nil {
		return err
	}
	if f.noWait {
		return kit.LeaveRunning(s, task, "Importing into cluster "+cl.Name)
	}
	done, err := s.Tasks.Follow(ctx, *task, cl.Name)
	if err != nil {
		return err
	}

	if f.spec.Follow {
		return f.report(s, done, fmt.Sprintf(`%s follows the server. Stop the writes there, and then run "pleiad cluster run %[1]s cut-over".`, cl.Name))
	}
	return f.report(s, done, "Imported the data into "+cl.Name+".")
}

func (f *importFlags) rehearse(ctx context.Context, s *kit.Session, api *client.Client, cl kit.Ref) (types.Task, error) {
	spec := f.spec
	spec.Check = true

	task, err := api.Clusters.Import(ctx, cl.ID, spec)
	if err != nil {
		return types.Task{}, err
	}
	return s.Tasks.Follow(ctx, *task, cl.Name)
}

// report prints a sentence for people, and the task for scripts.
func (f *importFlags) report(s *kit.Session, task types.Task, sentence string) error {
	switch {
	case s.Out.Format == kit.FormatTable:
		_, err := fmt.Fprintln(s.Env.Stdout, sentence)
		return err
	case f.isPartOfCreation:
		return nil
	}
	return s.Out.PrintTask(task)
}
