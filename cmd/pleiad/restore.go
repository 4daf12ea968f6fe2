//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/store/backup"
)

func restoreCommand() *cobra.Command {
	var o server.Options
	var check bool
	c := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a backup",
		Long: `Restore a backup to the data directory of a new server, or to an external etcd. An existing
store is never overwritten. The file is checked completely before anything is written.

Stop all servers of the old installation first: otherwise two installations would manage the
same hosts. VMs that were created after the backup stay on their hosts until you remove them:
see "pleiad orphan list". A backup contains no image files; upload them again.`,
		Example: `  pleiad restore backup --data-dir /var/lib/pleiad/server --seal-key seal.key
  pleiad restore backup --seal-key seal.key --check`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.DataDir == "" && len(o.EtcdEndpoints) == 0 && !check {
				return errors.New("--data-dir or --etcd-endpoints is required")
			}
			if o.DataDir == "" && o.SealKey == "" {
				return errors.New("--seal-key is required without --data-dir")
			}
			o.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
			run := func() (backup.Summary, error) { return server.Restore(cmd.Context(), o, args[0]) }
			if check {
				run = func() (backup.Summary, error) { return server.CheckBackup(o, args[0]) }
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
	etcdFlags(f, &o)
	useSettings(c)
	return c
}
