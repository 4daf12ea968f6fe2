package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var databases = flag.Bool("databases", false, "run TestDatabases")

// database is a cluster with data disks of 1 GB that goes through mishaps.
type database struct{ *kindTrial }

// A mishap starts and ends with a healthy cluster, so each can run alone.
type mishap struct {
	name string
	run  func(*testing.T, database)
}

// TestDatabases checks that a database comes back from each mishap or change with all acknowledged writes.
func TestDatabases(t *testing.T) {
	b := databaseBox(t)
	for _, c := range []struct {
		kind              string
		servers, replicas int
		mishaps           []mishap
	}{
		{"postgresql", 3, 0, []mishap{
			{"idle standby", promoteIdleStandby}, {"full disk", fillPostgreSQL}, {"full standby", fillStandby},
			{"hung postmaster", hangPostmaster}, {"damaged primary", damagePostgreSQL}, {"empty primary", emptyPostgreSQL},
			{"logins", connectToPostgreSQL}, {"actions", runActions}, {"logical replication", replicateLogically}, {"silent consumer", leaveSilentConsumer},
			{"settings", tunePostgreSQL}, {"paused standby", pauseStandby}, {"rollback", rollBackPostgreSQL}, {"growth", growPostgreSQL},
		}},
		{"valkey", 3, 0, []mishap{
			{"slow command", blockValkey}, {"empty primary", emptyValkey}, {"damaged primary", damageValkey},
			{"partition", partitionValkey}, {"all restart", restartAllValkeys},
			{"logins", connectToValkey}, {"actions", runActions}, {"growth", growValkey},
		}},
		{"postgresql", 1, 0, []mishap{
			{"viewer", restrainViewer}, {"crowded", crowdPostgreSQL}, {"busy backup", backUpBusyPostgreSQL}, {"bad images", upgradeToBadImages},
			{"extensions", extendPostgreSQL}, {"restored logins", restoreLogins}, {"rollback", rollBackPostgreSQL},
			{"abandoned claim", abandonClaim},
		}},
		{"valkey", 1, 1, []mishap{
			{"torn log", tearValkeyLog}, {"empty primary", emptyValkey}, {"full disk", fillValkey}, {"slow load", loadValkeySlowly},
			{"two resizes", resizeTwice}, {"early recovery", recoverDuringReplacement}, {"disk limit", growByItself},
		}},
	} {
		name := fmt.Sprint(c.kind, c.servers)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			goThrough(t, b, name, c.kind, map[string]int{"server": c.servers, "replica": c.replicas}, c.mishaps)
		})
	}
}

func databaseBox(t *testing.T) *box {
	t.Helper()
	if !*databases {
		t.Skip("run it with `make test-databases`")
	}
	if *runningBox != "" {
		return &box{pleiad: env(t, "PLEIAD"), dir: *runningBox}
	}
	return newBox(t)
}

func goThrough(t *testing.T, b *box, name, kind string, shape map[string]int, mishaps []mishap) {
	d := database{newKindTrial(t, b, filepath.Join("../../kinds", kind))}
	d.name, d.shape = name, shape
	if slices.Contains(d.options, "--data-disk-size") {
		d.options = []string{"--data-disk-size", "1"}
	}
	check(t, os.Remove(filepath.Join(d.client.root, "test", "prove.sh"))) // it expects read replicas
	d.create(t)
	var stages []kindStage
	for i, m := range mishaps {
		stages = append(stages, kindStage{m.name, func(t *testing.T) {
			m.run(t, d)
			d.verify(t, fmt.Sprint("mishap", i))
		}})
	}
	d.run(t, stages)
	d.delete(t)
}

// try runs shell code as the cluster's owner, and returns all its output.
func (d database) try(t *testing.T, code string) (string, error) {
	t.Helper()
	const functions = `exec 2>&1
export PGCONNECT_TIMEOUT=10
sql() { psql -XqAt -v ON_ERROR_STOP=1 "$@"; }
cli() { valkey-cli -e -u "$VALKEY_URL" --cacert "$VALKEY_CA" --cert "$VALKEY_CERT" --key "$VALKEY_KEY" "$@"; }
`
	script := must(os.CreateTemp(filepath.Join(d.client.root, "test"), ""))
	must(script.WriteString(functions + code))
	check(t, script.Close())
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	return d.client.try(ctx, "", filepath.Base(script.Name()))
}

// expect runs shell code once, and looks for a text in its output.
func (d database) expect(t *testing.T, want, code string) {
	t.Helper()
	if got, err := d.try(t, code); !strings.Contains(got, want) {
		t.Fatalf("%s: got %q (%v), want %q", code, got, err, want)
	}
}

// repeat runs shell code until its output has a text.
func (d database) repeat(t *testing.T, want, code string) {
	t.Helper()
	eventually(t, fmt.Sprintf("%s prints %q", code, want), 4*time.Minute, func() (bool, string) {
		got, _ := d.try(t, code)
		return strings.Contains(got, want), got
	})
}

// on runs shell code as root in a node.
func (d database) on(t *testing.T, node model.VM, code string) string {
	t.Helper()
	return strings.TrimSpace(onNode(t, d.b, d.name, node.Name, code))
}

// awaitOn waits until shell code succeeds in a node.
func (d database) awaitOn(t *testing.T, node model.VM, code string) {
	t.Helper()
	eventually(t, code+" succeeds on "+node.Name, 4*time.Minute, func() (bool, string) {
		out := d.on(t, node, "{ "+code+"; } 2>&1 && echo succeeded || true")
		return strings.HasSuffix(out, "succeeded"), out
	})
}

func (d database) awaitSymptom(t *testing.T, text string) {
	t.Helper()
	awaitCondition(t, d.b, d.name, 2*time.Minute, "NodesReady", "False", text)
}

func (d database) others(t *testing.T, node model.VM) []model.VM {
	t.Helper()
	return slices.DeleteFunc(get[[]model.VM](t, d.b, "cluster", "list-vms", d.name), func(v model.VM) bool { return v.ID == node.ID })
}

// awaitFailover waits until another node than the former primary takes writes.
func (d database) awaitFailover(t *testing.T, former model.VM) {
	t.Helper()
	d.client.write(t, "failover")
	if now := d.holder(t); now.ID == former.ID {
		t.Fatalf("got the primary %s, want another", now.Name)
	}
}
