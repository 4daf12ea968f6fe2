package backupcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
)

func backupDownload(s *kit.Session) *cobra.Command {
	var path string
	c := nouns.ClusterBackups.ObjectCommand(s, "download", "Write a backup to a file", func(ctx context.Context, api *client.Client, args []string) error {
		b, err := nouns.ClusterBackups.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if b.BaseID != "" {
			_, _ = fmt.Fprintf(s.Env.Stderr, "The backup is incremental. You also need its base: pleiad cluster backup download %s\n", b.BaseID)
		}
		write := func(w io.Writer) error { return copyBackup(ctx, api, b, w) }
		if path == "-" {
			return write(s.Env.Stdout)
		}
		if info, err := os.Stat(cmp.Or(path, ".")); err == nil && info.IsDir() {
			path = filepath.Join(path, filepath.Base(b.FileName()))
			if _, err := os.Lstat(path); err == nil {
				return fmt.Errorf("%s exists; pass --file with that name to replace it, or with another name", path)
			}
		}
		if err := privatefile.Replace(path, write); err != nil {
			return err
		}
		return kit.PrintObject(s.Out, []kit.Column[types.ClusterBackup]{
			{"File", func(types.ClusterBackup) string { return path }},
			{"Size", func(b types.ClusterBackup) string { return kit.BytesText(b.Size) }},
		}, *b)
	})
	c.Long = `Write a backup to a file that only you can read. The file is not encrypted, and has all data of
the cluster. Only owners can download a backup.`
	c.Flags().StringVarP(&path, "file", "f", "", "`FILE` or folder to write to, or - for the standard output (default: the backup's name)")
	return c
}

func copyBackup(ctx context.Context, api *client.Client, b *types.ClusterBackup, w io.Writer) error {
	body, err := api.Backups.Download(ctx, b.ID)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if n, err := io.CopyN(w, body, b.Size); err != nil {
		return fmt.Errorf("the download ended after %d of %d bytes: %w", n, b.Size, err)
	}
	return nil
}
