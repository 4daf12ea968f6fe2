package e2e

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	countBackupSlots = psqlAsRoot + `-c "SELECT count(*) FROM pg_replication_slots WHERE slot_name LIKE '%backup%'"`
	showStartTime    = psqlAsRoot + `-c 'SELECT extract(epoch FROM pg_postmaster_start_time())'`
)

// TestServerUpgradeMendsPostgreSQL lets v0.6.0 take backups until its leaked slots stop them. Today's server must take
// more than there are slots, with the same nodes and without a restart of the database.
func TestServerUpgradeMendsPostgreSQL(t *testing.T) {
	const maxSlots = 64
	old, today := openRelease(t, v060), env(t, "PLEIAD")
	image := old.image(t, "postgresql")
	old.use(t)
	b := newBox(t)
	d := database{newKindTrialOf(t, b, "../../kinds/postgresql", image)}
	d.shape = map[string]int{"server": 3, "replica": 1}
	d.create(t)

	// A backup begins once the write-ahead log has a new record. An idle database writes one only every 15 seconds.
	write := func() { d.client.write(t, "between-backups") }

	for taken := 0; ; taken++ {
		write()
		_, problem, err := b.try(t, 5*time.Minute, "cluster", "backup", "create", d.name)
		if err != nil && strings.Contains(problem, "max_replication_slots") {
			t.Logf("v0.6.0 has taken %d backups", taken)
			break
		}
		if err != nil || taken > 2*maxSlots {
			t.Fatalf("after %d backups: got %v, want a failure for lack of slots\n%s", taken, err, problem)
		}
	}
	started := startTimes(t, d)
	b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--off") // so that no backup drops the slots

	b.pleiad = today
	b.up(t)
	d.checkNoBackupSlot(t)

	b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--on")
	for range 69 {
		write()
		b.run(t, 5*time.Minute, "cluster", "backup", "create", d.name)
	}
	d.checkNoBackupSlot(t)
	if got := startTimes(t, d); got != started {
		t.Errorf("got the start times\n%swant those from before the upgrade:\n%s", got, started)
	}
	d.restore(t) // it takes the seventieth
}

// TestServerUpgradeMendsHistories restores and recovers a cluster of v0.6.0, and copies it from a backup of that release.
func TestServerUpgradeMendsHistories(t *testing.T) {
	old, today := openRelease(t, v060), env(t, "PLEIAD")
	image := old.image(t, "postgresql")
	old.use(t)
	b := newBox(t)
	d := database{newKindTrialOf(t, b, "../../kinds/postgresql", image)}
	d.shape = map[string]int{"server": 3, "replica": 1}
	d.create(t)

	h := &history{random: rand.New(rand.NewPCG(1, 0))}
	h.begin(t, d)
	started := startTimes(t, d)

	b.pleiad = today
	b.up(t)
	for _, node := range d.others(t, model.VM{}) {
		d.awaitOn(t, node, "grep tend-summarizer /etc/patroni/patroni.yml && test -x /usr/local/sbin/tend-summarizer")
	}
	d.verify(t, "mended")
	if got := startTimes(t, d); got != started {
		t.Errorf("got the start times\n%swant those from before the upgrade:\n%s", got, started)
	}

	d.run(t, []kindStage{
		{"moves", func(t *testing.T) { h.make(t, []mishap{{"recovery", h.loseQuorum}, {"restore", h.restoreEarlier}}) }},
		{"copies", func(t *testing.T) { h.checkCopies(t, d) }},
	})
}

func startTimes(t *testing.T, d database) (times string) {
	t.Helper()
	for _, node := range get[[]model.VM](t, d.b, "cluster", "list-vms", d.name) {
		times += fmt.Sprintln(node.ID, d.on(t, node, showStartTime))
	}
	return times
}

// checkNoBackupSlot waits, because a scheduled backup may be running.
func (d database) checkNoBackupSlot(t *testing.T) {
	t.Helper()
	d.awaitOn(t, d.holder(t), "test $("+countBackupSlots+") = 0")
}

// leaveNoSlot takes a backup after one that was killed.
func (d database) leaveNoSlot(t *testing.T) {
	d.on(t, d.holder(t), psqlAsRoot+`-c "SELECT pg_create_physical_replication_slot('pleiad_backup', true)"`)
	d.b.run(t, 5*time.Minute, "cluster", "backup", "create", d.name)
	d.checkNoBackupSlot(t)
}
