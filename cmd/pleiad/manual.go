//go:build linux

package main

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/server/manual"
)

// exportManualCommand gives a release's packages the same files that its server shows.
func exportManualCommand() *cobra.Command {
	return &cobra.Command{
		Use: "export-manual DIRECTORY", Short: "Write the manual as Markdown files", Args: cobra.ExactArgs(1), Hidden: true,
		RunE: func(_ *cobra.Command, args []string) error {
			files, err := manual.Files()
			if err != nil {
				return err
			}
			for name, content := range files {
				target := filepath.Join(args[0], name)
				if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
					return err
				}
				if err := os.WriteFile(target, content, 0o644); err != nil {
					return err
				}
			}
			return nil
		},
	}
}
