package e2e

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"
)

// kindPart is what a new cluster of an image goes through.
type kindPart struct {
	name, image string
	mishaps     []mishap
}

func goThroughParts(t *testing.T, kind string, shape map[string]int, parts []kindPart) {
	b := databaseBox(t)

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
