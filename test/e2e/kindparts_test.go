package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// kindPart is what a new cluster of an image goes through.
type kindPart struct {
	name, image string
	mishaps     []mishap
}

// goThroughParts has two zones, because the conformance test has none.
func goThroughParts(t *testing.T, kind string, shape map[string]int, parts []kindPart) {
	b := databaseBox(t)
	giveEachHostAZone(t, b)

	for _, part := range parts {
		t.Run(part.name, func(t *testing.T) {
			d := database{newKindTrialOf(t, b, filepath.Join("../../kinds", kind), filepath.Join(*kindImages, part.image+".tar"))}
			d.name, d.shape = part.name, shape

			stages := []kindStage{{"create", d.create}}
			for _, m := range part.mishaps {
				stages = append(stages, kindStage{m.name, func(t *testing.T) {
					m.run(t, d)
					d.verify(t, m.name)
				}})
			}
			d.run(t, append(stages, kindStage{"delete", d.delete}))
		})
	}
}

func giveEachHostAZone(t *testing.T, b *box) {
	for i, host := range get[[]model.Host](t, b, "host", "list") {
		if host.AvailabilityZone == "" {
			zone := fmt.Sprint("zone-", i)
			b.run(t, time.Minute, "availability-zone", "create", zone)
			b.run(t, time.Minute, "host", "set-availability-zone", host.ID, zone)
		}
	}
}

func zoneOf(t *testing.T, d database, node model.VM) string {
	t.Helper()
	return get[model.Host](t, d.b, "host", "show", node.HostID).AvailabilityZone
}

// underLoad makes a change while a client writes numbered rows without a pause. All that were acknowledged must be there afterwards.
func underLoad(t *testing.T, d database, change func()) {
	t.Helper()

	table := fmt.Sprint("load", time.Now().Unix())
	stop := d.client.keepRunning(t, "load.sh", table)
	change()
	acknowledged := stop()

	out, err := d.client.try(t.Context(), "", "missing.sh", table)
	if err != nil || out != "0" {
		t.Fatalf("got %s rows missing and %v, want all that were acknowledged", out, err)
	}
	t.Log(acknowledged)
}

func cutPower(t *testing.T, d database) {
	underLoad(t, d, func() {
		holder := d.holder(t)
		host, instance := d.b.instanceOf(t, holder)
		d.b.lxc(t, host, "stop", "--force", instance)

		d.client.write(t, "outage")
		d.awaitSymptom(t, holder.Name)
		d.b.awaitHealthy(t, d.name, 3)
	})
}

func deleteAndBringBack(t *testing.T, d database) {
	d.b.run(t, 15*time.Minute, "cluster", "delete", d.name)
	d.b.run(t, 20*time.Minute, "deleted", "restore", d.name)
}

// forceOutWorker removes the only worker without letting it give its data to the others.
func forceOutWorker(t *testing.T, d database) {
	d.b.run(t, 15*time.Minute, "cluster", "resize", d.name, "--role", "worker=0", "--force")
	d.counts["worker"] = 0

	disks := get[[]model.Disk](t, d.b, "disk", "list")
	i := slices.IndexFunc(disks, func(d model.Disk) bool { return d.IsSetAside() })
	if i < 0 {
		t.Fatal("got no disk that is set aside, want that of the removed node")
	}
	d.b.run(t, 5*time.Minute, "disk", "delete", disks[i].ID)
}

// strandWorker removes the only worker while the servers cannot forget it. A line of sed disables that in a file of theirs.
func strandWorker(t *testing.T, d database, file, sed string) {
	d.onAll(t, fmt.Sprintf("sed --in-place=.sound '%s' %s", sed, file))
	forceOutWorker(t, d)
	d.onAll(t, fmt.Sprintf("mv %[1]s.sound %[1]s", file))

	awaitCondition(t, d.b, d.name, 2*time.Minute, "DataReplicated", "False", "belongs to no node")
	d.b.run(t, 15*time.Minute, "cluster", "run", d.name, "remove-lost-members")
}

func recoverFromBackup(t *testing.T, d database) {
	d.loseAllVoters(t)
	deleteOldDisks(t, d)
}

func deleteOldDisks(t *testing.T, d database) {
	for _, disk := range get[[]model.Disk](t, d.b, "disk", "list") {
		if disk.IsSetAside() {
			d.b.run(t, 5*time.Minute, "disk", "delete", disk.ID)
		}
	}
}
