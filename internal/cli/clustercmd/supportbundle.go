package clustercmd

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/model"
)

// maxGaps limits what the command reads of a bundle's list of missing files, in bytes.
const maxGaps = 64 << 10

// savedBundle is the result of "cluster support-bundle".
type savedBundle struct {
	File    string   `json:"file"`
	Missing []string `json:"missing,omitempty"`
}

func clusterSupportBundle(s *kit.Session) *cobra.Command {
	var saved savedBundle
	c := nouns.Clusters.ObjectCommand(s, "support-bundle", "Write a cluster's conditions, tasks and logs to a file", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		write := func(w io.Writer) error {
			body, err := api.Clusters.SupportBundle(ctx, found.ID)
			if err != nil {
				return err
			}
			defer body.Close()
			if saved.Missing, err = gapsIn(io.TeeReader(body, w)); err != nil {
				return fmt.Errorf("the support bundle is incomplete: %w; try again", err)
			}
			for _, gap := range saved.Missing {
				fmt.Fprintf(s.Env.Stderr, "Not in the bundle: %s\n", kit.Printable(gap))
			}
			return nil
		}
		if saved.File == "-" {
			return write(s.Env.Stdout)
		}
		if info, err := os.Stat(cmp.Or(saved.File, ".")); err == nil && info.IsDir() {
			saved.File = filepath.Join(saved.File, filepath.Base(model.BundleName(found.Name, time.Now()))+".tar.gz")
		}
		if err := privatefile.Replace(saved.File, write); err != nil {
			return err
		}
		return kit.PrintObject(s.Out, []kit.Column[savedBundle]{{"File", func(b savedBundle) string { return b.File }}}, saved)
	})
	c.Long = `Save what someone needs to find a cluster's problem: its conditions, history and tasks, and the logs of
its nodes. Pleiad masks the secrets that it knows. The logs can still have names, addresses and the
data of applications, so read them before you pass the file on.`
	c.Flags().StringVarP(&saved.File, "file", "f", "", "`FILE` or folder to write to, or - for the standard output (default: CLUSTER-support-TIME.tar.gz)")
	return c
}

// gapsIn reads a whole bundle, and returns the lines that say what the server could not collect.
func gapsIn(bundle io.Reader) (gaps []string, _ error) {
	unpacked, err := gzip.NewReader(bundle)
	if err != nil {
		return nil, err
	}
	for files := tar.NewReader(unpacked); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.Copy(io.Discard, unpacked) // verifies the checksum
			return gaps, err
		}
		if err != nil {
			return nil, err
		}
		if path.Base(header.Name) == model.BundleGaps {
			text, err := io.ReadAll(io.LimitReader(files, maxGaps))
			if err != nil {
				return nil, err
			}
			gaps = strings.Split(strings.TrimSpace(string(text)), "\n")
		}
	}
}
