package files

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestPlanShowsWhatDecidesALaterDeletion(t *testing.T) {
	db := func(fields string) string { return inProject("Cluster", "db", "type: db, flavor: small"+fields) }
	s := newSite(t, db(", deleteVolumes: true"))

	s.describe(db(""))
	s.run(5, "diff -f DIR", "~ cluster acme/web/db", "deleteVolumes: true -> false", "1 to update")
	s.run(5, "-n diff -f DIR", "track\tcluster acme/web/db\tnone\tdeleteVolumes: true -> false")
	s.apply()

	s.describe(db(", skipLastBackup: true"))
	s.run(5, "diff -f DIR", "skipLastBackup: false -> true")
}

func TestPlanNamesWhatHasLeftTheFiles(t *testing.T) {
	s := newSite(t, disk("old", 1), disk("kept", 1))
	s.describe(disk("kept", 1))
	s.run(0, "diff -f DIR", "? disk acme/web/old was created by this set", "!kept")
	s.run(0, "apply -f DIR", "? disk acme/web/old")
	s.checkDisks(2)

	s.run(5, "diff -f DIR --prune", "- disk acme/web/old", "!? disk")
}

func TestSetAdoptsObjectsOnRequest(t *testing.T) {
	s := newSite(t)
	ada, named := s.as("ada"), func(name string) string { return "{kind: Set, name: " + name + "}" }
	ada.run(0, "disk create by-hand --flavor ssd --capacityGB 1")

	ada.describe(named("first"), disk("made", 1), disk("by-hand", 1))
	ada.run(0, "apply -f DIR", "= disk acme/web/by-hand: it joins the set first, which will not prune it without --adopt")

	ada.describe(named("second"), disk("made", 1), disk("by-hand", 1))
	ada.run(0, "diff -f DIR", "= disk acme/web/made: it moves from the set first to the set second")
	ada.run(5, "diff -f DIR --adopt", "the set adopts it", "2 to update")

	vic := s.as("vic")
	vic.describe(named("second"), disk("made", 1))
	vic.run(0, "apply -f DIR --adopt", "!adopts")
	step := model.StepSpec{Set: "mine", Document: disk("made", 1), Action: model.ActionTrack, ObjectID: s.idOf("made"), Adopts: true}
	if status, answer := vic.send("POST /v1/files/steps", string(must(json.Marshal(step))), ""); status != 403 {
		t.Errorf("got %d and %s for a viewer, want 403", status, answer)
	}

	ada.run(0, "apply -f DIR --adopt")
	ada.run(0, "diff -f DIR --adopt", "No changes")
	ada.describe(named("second"), disk("made", 1))
	ada.run(0, "apply -f DIR --prune --yes", "- disk acme/web/by-hand")
	s.checkDisks(1)
}

func TestNameServersAndRangeChangeInPlace(t *testing.T) {
	s := newSite(t, cluster("shop", "workers: 1, flavor: small"))
	s.edit("base.yaml", "dns: 100.64.0.2", "dns: 192.0.2.53, rangeEnd: 100.64.0.99")
	s.run(5, "diff -f DIR", "~ subnet net", "will keep the old ones", "former name server", "!replace the")
	s.apply()

	s.run(0, "cluster resize shop 2")
	vms, _, err := store.VMs.List(s.Store, store.Query{})
	var servers []string
	for _, v := range must(vms, err) {
		servers = append(servers, v.Networks[0].DNS...)
	}
	if got, want := strings.Join(servers, " "), "100.64.0.2 100.64.0.2 192.0.2.53"; got != want {
		t.Errorf("got the name servers %s, want %s", got, want)
	}

	s.run(1, "subnet update net --range 100.64.0.50-100.64.0.99", "leaves out 4 of the addresses")
	s.run(1, "subnet update net --dns "+strings.Replace(s.clusterNamed("shop").PodCIDR, ".0/16", ".9", 1), "cluster shop uses inside")
	s.run(1, "subnet update net --gateway 100.64.0.200", "gateway of subnet net is 100.64.0.1 and cannot be changed")

	s.run(0, "subnet create next --portgroups vmnet --cidr 100.64.0.0/18 --range 100.64.1.1-100.64.1.9")
	s.run(1, "subnet update net --range 100.64.0.1-100.64.1.1", "overlaps with subnet next")
	s.run(0, "subnet update net --range 100.64.0.1-100.64.0.250", "!Warning")
	s.run(0, "subnet show net", "100.64.0.1 to 100.64.0.250", "192.0.2.53")
}

func (s *site) clusterNamed(name string) *model.Cluster {
	return must(store.Clusters.Get(s.Store, s.idOf(name)))
}
