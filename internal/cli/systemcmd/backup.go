package systemcmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/store/backup/backupfile"
)

type backupSummary = backupfile.Summary[int64]

func init() { kit.Register(kit.ForOperators, backupCommand) }

func backupCommand(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "backup FILE", Short: "Back up the server's store", Args: kit.Args(1, 1),
		Long: `Back up the server's store to a file that only you can read. An earlier backup in FILE is
replaced once the new one is complete, and any other content only with --yes. Image files are not
included. For the backups of clusters, see "pleiad cluster backup".

Passwords and keys in the backup are encrypted. The key for that is not included: keep a
copy of the server's key file elsewhere. "pleiad restore" restores a backup.`,
		Example: "  pleiad backup /backup/pleiad-2026-11-21",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			if err := checkBackupFile(args[0], s.Prompt.AssumeYes); err != nil {
				return err
			}

			body, err := api.System.Backup(ctx)
			if err != nil {
				return err
			}
			defer body.Close()
			summary, err := saveBackup(body, args[0])
			if err != nil {
				return err
			}
			return kit.PrintObject(s.Out, []kit.Column[backupSummary]{
				{"File", func(backupSummary) string { return args[0] }},
				{"Time", func(b backupSummary) string { return b.Time.Format(time.RFC3339) }},
				{"Installation", func(b backupSummary) string { return b.Installation }},
				{"Version", func(b backupSummary) string { return b.Version }},
				{"Revision", func(b backupSummary) string { return strconv.FormatInt(b.Revision, 10) }},
				{"Sealing keys", func(b backupSummary) string { return strings.Join(b.Keys, ", ") }},
				{"Objects", func(b backupSummary) string {
					n := 0
					for _, count := range b.Objects {
						n += count
					}
					return strconv.Itoa(n)
				}},
				{"Size(Byte)", func(b backupSummary) string { return strconv.FormatInt(b.Bytes, 10) }},
				{"SHA-256", func(b backupSummary) string { return b.SHA256 }},
			}, summary)
		}),
	}
}

// backupVerbs are what people type after "pleiad backup" if they take it for a noun.
var backupVerbs = []string{
	"add", "check", "create", "delete", "describe", "download", "get", "help", "info", "list", "ls", "new", "now",
	"remove", "restore", "rm", "run", "schedule", "show", "start", "status", "storage", "times", "verify",
}

// checkBackupFile refuses a word that is meant as a command, and a file whose content would be lost.
func checkBackupFile(path string, replaceAny bool) error {
	info, err := os.Stat(path)
	hasContent := err == nil && info.Mode().IsRegular() && info.Size() > 0

	switch {
	case hasContent && isBackup(path):
		return nil
	case slices.Contains(backupVerbs, strings.ToLower(path)):
		return kit.Usagef(`%q is no command: "pleiad backup FILE" saves the server's store. For the backups of clusters, `+
			`see "pleiad cluster backup --help"; for a file of that name, write ./%s`, path, path)
	case hasContent && !replaceAny:
		return kit.Usagef("%s exists, and is not a backup; choose another file, or use --yes to replace it", path)
	}
	return nil
}

func isBackup(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return backupfile.HasHeader(f)
}

// saveBackup writes a backup to the file at path. If the backup is incomplete, the file stays as it is.
func saveBackup(body io.Reader, path string) (summary backupSummary, err error) {
	err = privatefile.Replace(path, func(w io.Writer) error {
		if summary, err = backupfile.Read[int64](io.TeeReader(body, w), nil); err != nil {
			return fmt.Errorf("back up the store: %w", err)
		}
		return nil
	})
	if err != nil {
		return summary, err
	}
	return summary, privatefile.SyncDir(filepath.Dir(path))
}
