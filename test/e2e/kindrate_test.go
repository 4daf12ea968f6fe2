package e2e

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var rateRounds = flag.Int("rate-rounds", 0, "`number` of times that TestKindRate measures each side")

// agentUnits has a pattern, because only some kinds have the guard.
const agentUnits = "pleiad-agent keepalived 'pleiad-disk-guard*'"

// TestKindRate is the benchmark of "make bench-kinds", and asserts no speed. It alternates between three servers and the
// same software set up by hand on their nodes. While one side is measured, no program of the other runs.
func TestKindRate(t *testing.T) {
	if *rateRounds == 0 {
		t.Skip("make bench-kinds runs it")
	}
	b := kindBox(t)

	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) { compareRates(t, b, folder) })
	}
}

func compareRates(t *testing.T, b *box, folder string) {
	k := newKindTrial(t, b, folder)
	k.shape = map[string]int{}
	for _, r := range k.roles() {
		k.shape[r.Name] = 0
	}
	k.shape["server"] = 3
	k.options = append(k.options, "--data-disk-size", "8") // with 2 GB on btrfs, HDFS runs out of space under its load

	k.create(t)
	b.run(t, 5*time.Minute, "cluster", "backup", "create", k.name) // it opens a change log, and the next is an hour away

	nodes := get[[]model.VM](t, b, "cluster", "list-vms", k.name)
	var addresses []string
	for _, node := range nodes {
		addresses = append(addresses, b.machine(t, node).address)
	}

	onAll := func(code string, args ...string) {
		for _, node := range nodes {
			onNode(t, b, k.name, node.Name, code, args...)
		}
	}
	script := string(must(os.ReadFile(filepath.Join(folder, "test", "by-hand.sh"))))
	byHand := func(step string) { onAll(script, append([]string{step}, addresses...)...) }

	var ours, theirs []float64
	for range *rateRounds {
		ours = append(ours, k.client.rate(t))

		onAll("systemctl stop " + agentUnits)
		byHand("start")
		theirs = append(theirs, k.client.rate(t, addresses...))

		byHand("stop")
		onAll("systemctl start --all " + agentUnits)
		k.client.write(t, "measured")
		b.awaitHealthy(t, k.name, len(nodes))
	}

	t.Logf("writes per second: %.0f with Pleiad, %.0f by hand; the ratio of the medians is %.2f", ours, theirs, median(ours)/median(theirs))
	k.delete(t)
}

// rate runs a kind's load against its cluster, or against the nodes that are set up by hand.
func (c *kindClient) rate(t *testing.T, byHand ...string) (perSecond float64) {
	t.Helper()

	const limit = 6 * time.Minute // the nodes that are set up by hand may still be starting
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()

	eventually(t, "the load runs", limit, func() (bool, string) {
		out, err := c.try(ctx, "", "rate.sh", byHand...)
		if err != nil {
			return false, err.Error()
		}

		perSecond = must(strconv.ParseFloat(out, 64))
		return true, ""
	})

	return perSecond
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
