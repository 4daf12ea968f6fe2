//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/store"
)

func storeCommand() *cobra.Command {
	c := kit.GroupCommand("store", "Manage a server's store without logging in", storeStatusCommand(), storeReclaimCommand(), storeBackupCommand())
	c.Long = `Manage a server's store without logging in. These commands run on a server's machine, read its
settings, and work while the store is full. With an embedded etcd, stop the server first.`
	return c
}

func storeStatusCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "status", Short: "Show the size, the alarms and the members of the store's etcd", Args: cobra.NoArgs,
		Example: "  pleiad store status\n  pleiad store status --etcd-endpoints https://etcd-1:2379 --etcd-cacert ca.pem",
	}
	return onStore(c, func(ctx context.Context, st *server.OfflineStore, _ []string) error {
		r, err := st.Inspect(ctx)
		return errors.Join(printReport(c, r, err == nil), err)
	})
}

func storeReclaimCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "reclaim", Short: "Remove old revisions from the store's etcd, and clear its alarm", Args: cobra.NoArgs,
		Long: `Compact the store's etcd, defragment its members one after the other, and disarm the alarm NOSPACE.
No object is lost. Running servers accept changes again within seconds.

Compaction also discards the old revisions of other programs that use this etcd, whatever the setting
etcd-maintenance says. A member does not answer while it is defragmented, and needs free disk space
for a copy of its data.`,
		Example: "  pleiad store reclaim",
	}
	return onStore(c, func(ctx context.Context, st *server.OfflineStore, _ []string) error {
		r, err := st.Reclaim(ctx)
		return errors.Join(printReport(c, r, err == nil), err)
	})
}

func storeBackupCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "backup FILE", Short: "Back up the store without a server", Args: cobra.ExactArgs(1),
		Long: `Write the same backup as "pleiad backup", directly from etcd. It needs the server's sealing key,
and leaves no entry in the audit log.`,
		Example: "  pleiad store backup /backup/pleiad-2026-11-21",
	}
	return onStore(c, func(ctx context.Context, st *server.OfflineStore, args []string) error {
		var contents store.Contents
		err := privatefile.Replace(args[0], func(w io.Writer) (err error) {
			contents, err = st.Backup(ctx, w)
			return err
		})
		if err != nil {
			return err
		}
		objects := 0
		for _, n := range contents.Objects {
			objects += n
		}
		if wantsJSON(c) {
			return json.NewEncoder(c.OutOrStdout()).Encode(map[string]any{"file": args[0], "revision": contents.Revision, "objects": objects})
		}
		fmt.Fprintf(c.OutOrStdout(), "Wrote %d objects of revision %d to %s\n", objects, contents.Revision, args[0])
		return nil
	})
}

// onStore gives a command the server's settings for the store, and makes it run with that store.
func onStore(c *cobra.Command, run func(context.Context, *server.OfflineStore, []string) error) *cobra.Command {
	s := &serverSettings{}
	for _, name := range []string{"data-dir", "seal-key", "store-quota", "etcd-endpoints", "etcd-cacert", "etcd-cert", "etcd-key", "etcd-maintenance"} {
		c.Flags().AddFlag(s.flags().Lookup(name))
	}
	useSettings(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		s.Version = version.Number
		s.Logger = slog.New(slog.NewTextHandler(c.ErrOrStderr(), &slog.HandlerOptions{Level: slog.LevelError}))
		st, err := server.OpenOffline(c.Context(), s.Options)
		if err != nil {
			return err
		}
		if err := run(c.Context(), st, args); err != nil {
			_ = st.Close() // the first error matters
			return err
		}
		return st.Close()
	}
	return c
}

func wantsJSON(c *cobra.Command) bool {
	format, err := c.Flags().GetString("output")
	return err == nil && format == "json"
}

// printReport prints the members and, if the report is complete, what is wrong.
func printReport(c *cobra.Command, r store.Report, complete bool) error {
	findings := []store.Finding{}
	if complete {
		findings = append(findings, r.Findings()...)
	}
	out := c.OutOrStdout()
	if wantsJSON(c) {
		return json.NewEncoder(out).Encode(struct {
			store.Report
			Findings []store.Finding `json:"findings"`
		}{r, findings})
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Member\tVersion\tSize\tIn use\tQuota")
	for _, m := range r.Members {
		quota := store.Megabytes(m.Quota)
		switch {
		case m.Error != "":
			fmt.Fprintf(table, "%s\tunknown\n", m.Endpoint)
			continue
		case m.QuotaAssumed:
			quota = "unknown"
		case m.Quota < 0:
			quota = "none"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", m.Endpoint, m.Version, store.Megabytes(m.Size), store.Megabytes(m.InUse), quota)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	if complete && len(r.Alarms) == 0 {
		fmt.Fprintln(out, "\netcd has no alarm.")
	}
	for _, f := range findings {
		fmt.Fprintf(out, "\nWarning: %s\nNext: %s\n", f.Message, f.Action)
	}
	return nil
}
