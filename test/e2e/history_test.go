package e2e

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var (
	historySeeds = flag.Int("history-seeds", 3, "`number` of sequences in TestHistories")
	firstSeed    = flag.Uint64("history-seed", 0, "the first `seed` of TestHistories (default: a new one)")
)

// TestHistories takes a PostgreSQL through seeded sequences of switchovers, failovers, restores and recoveries. A copy at any
// listed time must have exactly the rows that were visible then, and no server may serve others.
func TestHistories(t *testing.T) {
	b, first := databaseBox(t), *firstSeed
	if first == 0 {
		first = rand.Uint64N(1_000_000)
	}

	// The first image enables the type, and its deletion would disable that for the seeds that are still running.
	b.run(t, 10*time.Minute, "image", "create", filepath.Join(*kindImages, "postgresql.tar"), "-n", "first", "-i", "EAGER")

	for seed := first; seed < first+uint64(*historySeeds); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			h := &history{random: rand.New(rand.NewPCG(seed, 0))}
			shape := map[string]int{"server": 3, "replica": h.random.IntN(3) / 2}
			goThrough(t, b, fmt.Sprint("seed", seed, "-db"), "postgresql", shape, []mishap{{"moves", h.play}, {"copies", h.checkCopies}})
		})
	}
}

// history is what a database should have, now and at earlier moments.
type history struct {
	database
	random  *rand.Rand
	rows    []int
	moments []moment
	// last is the newest row whose commit has returned.
	last atomic.Int64
}

type moment struct {
	after string
	// time is in milliseconds, by the primary's clock.
	time int64
	rows []int
}

const selectRows = `SELECT 'rows:' || coalesce(string_agg(n::text, ' ' ORDER BY n), '') FROM history`

// sameKeysInEtcd succeeds if all members of Patroni's etcd have the same contents.
const sameKeysInEtcd = `. /etc/patroni/etcdctl.env
test 1 = $(for url in $(etcdctl member list | cut -d , -f 5); do
  ETCDCTL_ENDPOINTS=$url etcdctl get --prefix / --consistency s --write-out json | jq .kvs | md5sum
done | sort -u | wc -l)`

func rowsText(rows []int) string { return "rows:" + strings.Trim(fmt.Sprint(rows), "[]") }

func (h *history) begin(t *testing.T, d database) {
	h.database = d
	d.sql(t, "CREATE TABLE history (n int PRIMARY KEY)")
	d.backUp(t)
	h.write(t, "the first backup")
}

func (h *history) play(t *testing.T, d database) {
	h.begin(t, d)

	small := []mishap{{"switchover", h.switchOver}, {"failover", h.failOver}, {"backup", h.backUpMore}}
	large := []mishap{{"restore", h.restoreEarlier}, {"recovery", h.loseQuorum}}
	moves := append([]mishap{pick(h, small), pick(h, slices.Concat(small, large))}, large...)
	h.random.Shuffle(len(moves), func(i, j int) { moves[i], moves[j] = moves[j], moves[i] })
	h.make(t, moves)
}

// make checks after each move that all nodes have the same rows.
func (h *history) make(t *testing.T, moves []mishap) {
	d := h.database
	for _, move := range moves {
		t.Log("next:", move.name)
		h.whileReading(t, func() { move.run(t, d) })
		d.verify(t, "moved")
		h.write(t, move.name)
		for _, node := range d.others(t, model.VM{}) {
			d.awaitOn(t, node, psqlAsRoot+`-d app -c "`+selectRows+`" | grep -x '`+rowsText(h.rows)+`'`)
		}
		d.awaitOn(t, d.holder(t), sameKeysInEtcd)
	}
	d.awaitSaved(t)
}

func pick[T any](h *history, choices []T) T { return choices[h.random.IntN(len(choices))] }

// write adds a row, and remembers the moment.
func (h *history) write(t *testing.T, after string) {
	t.Helper()
	row := int(h.last.Load()) + 1
	h.rows = append(slices.Clone(h.rows), row)
	h.repeat(t, "inserted", fmt.Sprintf(`sql -c 'INSERT INTO history VALUES (%d) ON CONFLICT DO NOTHING' && echo inserted`, row))
	h.last.Add(1)

	now := must(strconv.ParseInt(h.sql(t, "SELECT floor(extract(epoch FROM now()) * 1000)"), 10, 64))
	h.moments = append(h.moments, moment{after, now, h.rows})
}

// whileReading fails if the port for reads has a row that the primary has neither before nor after. A commit
// that has not returned is exempt, because the primary hides it while it waits for its synchronous standby.
func (h *history) whileReading(t *testing.T, move func()) {
	ctx, stop := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	defer reader.Wait()
	defer stop()

	reader.Go(func() {
		for ctx.Err() == nil {
			pending := fmt.Sprint(h.last.Load() + 1)
			out, err := h.try(t, `set -e; export PGCONNECT_TIMEOUT=2
for port in "" "$PG_READS" ""; do timeout 5 psql -XqAt -d "$port" -c "`+selectRows+`"; done`)
			if reads := strings.Split(strings.ReplaceAll(out, "rows:", ""), "\n"); err == nil && len(reads) == 3 {
				known := append(strings.Fields(reads[0]+" "+reads[2]), pending)
				if slices.ContainsFunc(strings.Fields(reads[1]), func(row string) bool { return !slices.Contains(known, row) }) {
					t.Errorf("got %q from the primary, the port for reads and the primary, want no other rows than the primary's", reads)
				}
			}

			select {
			case <-ctx.Done():
			case <-time.After(3 * time.Second):
			}
		}
	})
	move()
}

func (h *history) switchOver(t *testing.T, d database) {
	d.b.run(t, 5*time.Minute, "cluster", "run", d.name, "switchover", "--node", pick(h, d.standbys(t)).Name)
}

func (d database) standbys(t *testing.T) []model.VM {
	t.Helper()
	return slices.DeleteFunc(d.others(t, d.holder(t)), func(v model.VM) bool { return v.Role != "server" })
}

// failOver freezes the primary until another has taken over.
func (h *history) failOver(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, "pkill -STOP -u postgres")
	d.awaitFailover(t, primary)
	d.on(t, primary, "pkill -CONT -u postgres || true")
}

func (h *history) backUpMore(t *testing.T, d database) {
	d.backUp(t, pick(h, [][]string{nil, {"--incremental"}})...)
}

// restoreEarlier may go to a moment that an earlier restore has discarded.
func (h *history) restoreEarlier(t *testing.T, d database) {
	d.awaitSaved(t)
	to := pick(h, h.listed(t))
	t.Logf("restoring the moment after %s, with %v", to.after, to.rows)

	defer h.mayInterrupt(t, nodesWithRole(t, d.b, d.name, "server"))()

	args := []string{"cluster", "backup", "restore", d.name, "--time", fmt.Sprint(to.time)}
	d.b.run(t, 15*time.Minute, append(args, pick(h, [][]string{nil, {"--skip-last-backup"}})...)...)
	h.rows = to.rows
	d.client.expect(map[string]string{})
}

// loseQuorum recovers from a standby that has missed the last changes, which the change log may have.
func (h *history) loseQuorum(t *testing.T, d database) {
	d.awaitSaved(t)
	survivor, before := pick(h, d.standbys(t)), h.rows
	d.on(t, survivor, `nft 'table ip cut { chain out { type filter hook output priority 0; tcp dport 5432 drop; }; }'`)
	lost := slices.DeleteFunc(nodesWithRole(t, d.b, d.name, "server"), func(v model.VM) bool { return v.ID == survivor.ID })

	meanwhile, isSaved := pick(h, []string{"nothing", "switchover", "backup"}), h.random.IntN(3) > 0
	t.Logf("while %s is cut off: %s; saved: %t", survivor.Name, meanwhile, isSaved)
	switch meanwhile {
	case "switchover":
		heir := slices.DeleteFunc(d.standbys(t), func(v model.VM) bool { return v.ID == survivor.ID })[0]
		d.b.run(t, 5*time.Minute, "cluster", "run", d.name, "switchover", "--node", heir.Name)
	case "backup":
		d.b.run(t, time.Minute, "cluster", "backup", "create", d.name, "--no-wait") // it waits if the survivor must take it
	}

	h.write(t, "the cut")
	if isSaved {
		d.awaitSaved(t)
	}
	if isSaved && meanwhile == "nothing" { // it then forgets that its last entry was committed
		d.on(t, survivor, `. /etc/patroni/etcdctl.env; etcdctl put /last entry; systemctl kill --signal KILL etcd; systemctl stop etcd`)
	}
	unplug(t, d.b, lost)
	d.on(t, survivor, "nft delete table ip cut")
	defer h.mayInterrupt(t, []model.VM{survivor})()
	recoverFrom(t, d.b, d.name, "node "+survivor.Name)

	got := d.sql(t, selectRows)
	if !isSaved && got == rowsText(before) {
		h.rows = before
	}
	if got != rowsText(h.rows) {
		t.Fatalf("got %s after the recovery, want %s", got, rowsText(h.rows))
	}
}

// mayInterrupt can kill the agents of nodes, and with them their scripts, in the middle of a restore or a recovery.
func (h *history) mayInterrupt(t *testing.T, nodes []model.VM) (disarm func()) {
	moment := pick(h, []string{"", "", "pgrep -f ^/usr/lib/postgresql/.*hba_file=", "systemctl is-active patroni | grep -x inactive"})
	if moment == "" {
		return func() {}
	}

	t.Log("killing the agent after:", moment)
	for _, node := range nodes {
		h.on(t, node, `systemd-run --collect --unit interrupt sh -c 'until `+moment+`; do sleep 0.3; done; systemctl kill --signal KILL pleiad-agent'`)
	}
	return func() {
		for _, node := range nodes {
			h.on(t, node, "systemctl stop interrupt || true")
		}
	}
}

// listed returns the moments to which Pleiad says that it can restore.
func (h *history) listed(t *testing.T) []moment {
	t.Helper()
	saved := h.periods(t)
	return slices.DeleteFunc(slices.Clone(h.moments), func(m moment) bool { return !saved.have(m.time) })
}

// checkCopies also demands that every moment is listed, except those that the loss of the quorum has taken.
func (h *history) checkCopies(t *testing.T, d database) {
	listed := h.listed(t)
	for _, m := range h.moments {
		isListed := slices.ContainsFunc(listed, func(l moment) bool { return l.time == m.time })
		if !isListed && m.after != "the cut" {
			t.Errorf("got no period with the moment after %s, at %d", m.after, m.time)
		}
		if !isListed {
			continue
		}

		d.inCopy(t, []string{"--from-backup", d.name, "--time", fmt.Sprint(m.time), "--role", "replica=0"}, func() {
			if got := d.sql(t, selectRows); got != rowsText(m.rows) {
				t.Errorf("got %s in a copy at the moment after %s, want %s", got, m.after, rowsText(m.rows))
			}
		})
	}
	t.Logf("checked %d of %d moments", len(listed), len(h.moments))
}
