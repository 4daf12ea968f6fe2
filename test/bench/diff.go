package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
)

// diffRounds is how often each command is timed.
const diffRounds = 9

// differ measures "pleiad diff" against "pleiad cluster list", with a tenth of the clusters and with all.
type differ struct {
	*bench
	client *client.Client
	env    []string
}

// diffTimes are medians, in seconds.
type diffTimes struct{ list, equal, changed float64 }

func (d differ) measure(ctx context.Context) (err error) {
	dir := d.path("diff")
	s, err := d.programs.serve(ctx, d.simserver, "-data-dir", dir, "-hosts", strconv.Itoa(d.vms/vmsPerHost))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	if d.client, err = adminClient(s.client, dir); err != nil {
		return err
	}
	defer d.client.Close()
	token, err := os.ReadFile(filepath.Join(dir, "admin.token"))
	if err != nil {
		return err
	}
	d.env = []string{"PLEIAD_CONFIG=" + d.path("diff.json"), "PLEIAD_TARGET=" + s.client.Endpoints[0], "PLEIAD_FINGERPRINT=" + s.client.CAFingerprint, "PLEIAD_TOKEN=" + strings.TrimSpace(string(token))}
	project, err := d.setUp(ctx, d.client)
	if err != nil {
		return err
	}
	few, err := d.growAndTime(ctx, project, 0, d.clusters/10)
	if err != nil {
		return err
	}
	all, err := d.growAndTime(ctx, project, d.clusters/10, d.clusters)
	if err != nil {
		return err
	}
	compare := func(label string, took float64, baseline string, other float64, goal string) {
		d.table.add(row{label, milliseconds(took), baseline + " " + milliseconds(other), ratio(took, other), goal})
	}
	compare(fmt.Sprintf("diff of %d exported clusters, median of %d", d.clusters, diffRounds), all.equal, fmt.Sprint(d.clusters/10, " clusters"), few.equal, "12")
	compare("  the same", all.equal, "cluster list", all.list, "3")
	compare("  with one change", all.changed, "cluster list", all.list, "3")
	return nil
}

func (d differ) growAndTime(ctx context.Context, project string, from, to int) (none diffTimes, _ error) {
	err := parallel(ctx, to-from, func(i int) error {
		return createCluster(ctx, d.client, project, fmt.Sprint("diff-", from+i), 2)
	}, func(int) error { return nil })
	if err != nil {
		return none, err
	}
	exported, err := d.command(ctx, "export", "clusters").Output()
	equal, changed := d.path("equal.yaml"), d.path("changed.yaml")
	resized := bytes.Replace(exported, []byte("count: 2"), []byte("count: 3"), 1)
	if err := errors.Join(err, os.WriteFile(equal, exported, 0o600), os.WriteFile(changed, resized, 0o600)); err != nil {
		return none, err
	}
	if out, err := d.command(ctx, "apply", "-f", equal).CombinedOutput(); err != nil {
		return none, fmt.Errorf("apply: %w: %s", err, out)
	}
	const different = 5
	var took [3][]float64
	for range diffRounds {
		for i, args := range [][]string{{"cluster", "list"}, {"diff", "-f", equal}, {"diff", "-f", changed}} {
			cmd, start := d.command(ctx, args...), time.Now()
			if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != []int{0, 0, different}[i] {
				return none, errors.Join(fmt.Errorf("%v: %.500s", args, out), err)
			}
			took[i] = append(took[i], time.Since(start).Seconds())
		}
	}
	return diffTimes{median(took[0]), median(took[1]), median(took[2])}, nil
}

func (d differ) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, d.pleiad, args...)
	cmd.Env = d.env
	return cmd
}
