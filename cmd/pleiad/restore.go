//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/systemcmd"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/store/backup"
)

func restoreCommand() *cobra.Command {
	var o server.Options
	var check bool
	var source backupSource
	c := &cobra.Command{
		Use:   "restore FILE|URL",
		Short: "Restore a backup",
		Long: `Restore a backup to the data directory of a new server, or to an external etcd. An existing
store is never overwritten. The file is checked completely before anything is written.
With the URL of a bucket, the command takes the newest backup there.

Stop all servers of the old installation first: otherwise two installations would manage the
same hosts. VMs that were created after the backup stay on their hosts until you remove them:
see "pleiad orphan list". A backup contains no image files; upload them again.`,
		Example: `  pleiad restore backup --data-dir /var/lib/pleiad/server --seal-key seal.key
  pleiad restore backup --seal-key seal.key --check
  pleiad restore https://s3.example.com/backups/pleiad --access-key pleiad --secret-key-file secret.txt --data-dir /var/lib/pleiad/server`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.DataDir == "" && len(o.EtcdEndpoints) == 0 && !check {
				return errors.New("--data-dir or --etcd-endpoints is required")
			}
			if o.DataDir == "" && o.SealKey == "" {
				return errors.New("--seal-key is required without --data-dir")
			}
			o.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
			file, err := source.open(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			defer file.Close()
			run := func() (backup.Summary, error) { return server.Restore(cmd.Context(), o, file) }
			if check {
				run = func() (backup.Summary, error) { return server.CheckBackup(o, file) }
			}
			s, err := run()
			if err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			if format, err := cmd.Flags().GetString("output"); err == nil && format == "json" {
				return json.NewEncoder(out).Encode(s)
			}
			done := "Restored"
			if check {
				done = "Checked"
			}
			objects := 0
			for _, n := range s.Objects {
				objects += n
			}
			fmt.Fprintf(out, "%s %d objects of %s, revision %d, sealed with %s\n", done, objects, s.Time.Format(time.RFC3339), s.Revision, strings.Join(s.Keys, ", "))
			if n := s.Objects["images"]; n > 0 && !check {
				fmt.Fprintf(out, "The backup contains no image files. Upload the files of %d images again under their names, "+
					"or copy the directory images from the old data directory to the new one.\n", n)
			}
			return nil
		},
	}
	f := c.Flags()
	f.StringVar(&o.DataDir, "data-dir", "", "`DIRECTORY` of the new server's data")
	f.StringVar(&o.SealKey, "seal-key", "", "`FILE` with the key that encrypts the store (default: seal.key in the data directory)")
	f.BoolVar(&check, "check", false, "only check that the backup can be restored with this key")
	source.bucket.Add(f)
	f.StringVar(&source.until, "time", "", "take the bucket's last backup up to this `TIME`, and not the newest")
	etcdFlags(f, &o)
	useSettings(c)
	return c
}

// backupSource has the flags for a backup in a bucket.
type backupSource struct {
	bucket systemcmd.BucketFlags
	until  string
}

func (s backupSource) open(ctx context.Context, name string) (io.ReadSeekCloser, error) {
	if s == (backupSource{}) && !strings.Contains(name, "://") {
		return os.Open(name)
	}
	if _, err := os.Stat(name); err == nil {
		return nil, fmt.Errorf("%s is a file; leave out --time and the flags for a bucket", name)
	}
	spec, err := s.bucket.Spec(name)
	if err != nil {
		return nil, err
	}
	var until time.Time
	if s.until != "" {
		if until, err = input.Time(s.until, time.Now()); err != nil {
			return nil, fmt.Errorf("--time: %w", err)
		}
	}
	return buckets.OpenStoreBackup(ctx, convert.To[model.BackupStorageSpec](spec), until)
}
