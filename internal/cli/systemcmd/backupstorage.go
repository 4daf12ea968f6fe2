package systemcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/backupcmd"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

func init() { kit.Register(kit.ForOperators, backupStorageCommand) }

var backupStorageColumns = []kit.Column[types.BackupStorage]{
	{"Backups go to", func(b types.BackupStorage) string { return cmp.Or(b.URL, "the servers' data directories") }},
	{"Region", func(b types.BackupStorage) string { return b.Region }},
	{"Access key", func(b types.BackupStorage) string { return b.AccessKey }},
	{"Limit per project", func(b types.BackupStorage) string { return fmt.Sprint(b.LimitGB, " GB") }},
	{"Store saved", func(b types.BackupStorage) string { return kit.TimeText(b.SavedTime) }},
	{"Error", func(b types.BackupStorage) string { return b.SaveError }},
	{"Earlier buckets", func(b types.BackupStorage) string { return strings.Join(b.FormerURLs, ", ") }},
}

func backupStorageCommand(s *kit.Session) *cobra.Command {
	command := func(name, short string, change func(client.System, context.Context) (*types.Task, error)) *cobra.Command {
		return &cobra.Command{Use: name, Short: short, Args: kit.Args(0, 0), RunE: s.Run(func(
			ctx context.Context, api *client.Client, _ []string,
		) error {
			if change != nil {
				if _, err := change(api.System, ctx); err != nil {
					return err
				}
			}
			return showBackupStorage(ctx, s, api)
		})}
	}
	return kit.GroupCommand("backup-storage", "Manage the S3-compatible storage for backups",
		backupcmd.BackupStorageKey(s),
		command("show", "Show where backups go", nil),
		backupStorageSet(s),
		backupStorageCheck(s),
		command("save", "Back up the server's store to the bucket now", client.System.SaveStore),
		command("unset", "Stop sending new backups to a bucket", client.System.UnsetBackupStorage))
}

func showBackupStorage(ctx context.Context, s *kit.Session, api *client.Client) error {
	storage, err := api.System.BackupStorage(ctx)
	if err != nil {
		return err
	}
	return kit.PrintObject(s.Out, backupStorageColumns, *storage)
}

func backupStorageCheck(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "check", Short: "Check the bucket with a trial upload", Args: kit.Args(0, 0),
		Long: `Have the server list, write, read and delete a file in the bucket, also one of several parts.
The exit code is 1 if that fails. The report has no keys.`,
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			tried, err := api.System.CheckBackupStorage(ctx)
			if err != nil {
				return err
			}

			report := types.HostReport{Findings: tried.Findings}
			if err := hostcmd.PrintReport(s.Out, report, ""); err != nil {
				return err
			}
			if hostcmd.ReportFailure(report) != nil {
				return types.Errorf(types.CodeBackupStorage, "backups to this bucket would fail")
			}

			return nil
		}),
	}
}

func backupStorageSet(s *kit.Session) *cobra.Command {
	var flags BucketFlags
	c := &cobra.Command{
		Use: "set [URL]", Short: "Send new backups to a bucket, or change its keys or its limit", Args: kit.Args(0, 1),
		Long: `Send new backups of clusters, and of the server's store, to an S3-compatible bucket. The URL
names the server, an existing bucket, and optionally a folder. Earlier backups stay where they are.

All backups are useless without the server's file seal.key. Keep a copy of it elsewhere.`,
		Example: `  pleiad backup-storage set https://s3.example.com/backups/pleiad --access-key pleiad --secret-key-file secret.txt
  pleiad backup-storage set --limit 2048`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		if c.Flags().Changed("limit") && flags.spec.LimitGB < 1 {
			return kit.Usagef("--limit must be 1 GB or more (was %d)", flags.spec.LimitGB)
		}
		current, err := api.System.BackupStorage(ctx)
		if err != nil {
			return err
		}
		url := append(args, current.URL)[0]
		if url == "" {
			return kit.Usagef("pass the bucket's URL, such as https://s3.example.com/backups")
		}
		spec, err := flags.read(s.Prompt, url)
		if err != nil {
			return err
		}

		d := kit.Destructive{Action: "change the backup storage", Send: func(api *client.Client) (*types.Task, error) {
			return api.System.SetBackupStorage(ctx, spec)
		}}
		task, err := d.AskingIfNeeded(ctx, s, api)
		if err != nil {
			return err
		}
		if _, err := s.Tasks.Follow(ctx, *task, ""); err != nil { // it shows the warnings
			return err
		}
		if current.URL == "" && s.Out.Format == kit.FormatTable {
			_, _ = fmt.Fprintln(s.Env.Stderr, "Keep a copy of the server's file seal.key elsewhere. No backup can be restored without it.")
		}
		return showBackupStorage(ctx, s, api)
	})
	flags.Add(c.Flags())
	c.Flags().IntVar(&flags.spec.LimitGB, "limit", 0, "`GB` of backups that each project can keep in the bucket (at first 1024)")
	return c
}

// BucketFlags are the flags that give access to S3-compatible storage.
type BucketFlags struct {
	spec                   types.BackupStorageSpec
	secretFile, bundleFile string
}

// Add defines the flags.
func (b *BucketFlags) Add(f *pflag.FlagSet) {
	f.StringVar(&b.spec.AccessKey, "access-key", "", "`ID` of the bucket's access key")
	f.StringVar(&b.secretFile, "secret-key-file", "", "read its secret key from `FILE`")
	f.StringVar(&b.spec.Region, "region", "", "`NAME` of the bucket's region (default: what the storage reports)")
	f.StringVar(&b.bundleFile, "trust-bundle", "", "`FILE` with the certificate of the storage's CA")
}

// Spec reads the files that the flags name. Both keys are required.
func (b *BucketFlags) Spec(url string) (types.BackupStorageSpec, error) {
	if b.spec.AccessKey == "" {
		return b.spec, kit.Usagef("a bucket needs --access-key and --secret-key-file")
	}
	return b.read(&kit.Prompter{}, url)
}

func (b *BucketFlags) read(p *kit.Prompter, url string) (spec types.BackupStorageSpec, err error) {
	spec = b.spec
	spec.URL = url
	if spec.TrustBundle, err = clustercmd.ReadTrustBundle(b.bundleFile); err != nil {
		return spec, fmt.Errorf("--trust-bundle: %w", err)
	}
	if spec.AccessKey != "" || b.secretFile != "" {
		spec.SecretKey, err = p.ReadSecret(b.secretFile, "secret-key-file", "Secret key")
	}
	return spec, err
}
