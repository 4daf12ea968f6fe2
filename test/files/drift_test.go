package files

import (
	"context"
	"errors"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// awaitDrift waits until the record of a document says a text.
func (s *site) awaitDrift(id, text string) {
	s.T.Helper()
	controltest.Await(s.World, applied.Records, id+" to say "+text, func() bool {
		return strings.Contains(must(applied.Records.Get(s.Store, id)).Condition().Message, text)
	})
}

func (s *site) checkMetric(of prometheus.Collector, want string) {
	s.T.Helper()
	registry, answer := prometheus.NewRegistry(), httptest.NewRecorder()
	registry.MustRegister(of)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(answer, httptest.NewRequestWithContext(s.T.Context(), "GET", "/", nil))
	if text, absent := strings.CutPrefix(want, "!"); strings.Contains(answer.Body.String(), text) == absent {
		s.T.Errorf("got the following metrics, want %s\n%s", want, answer.Body)
	}
}

const namedSet = "{kind: Set, name: prod}"

func TestDriftNamesWhoMadeEachChange(t *testing.T) {
	s := newSite(t, namedSet, cluster("shop", "workers: 1, flavor: small"))
	id, record := s.idOf("shop"), "cluster:acme/web/shop"
	s.run(0, "cluster show "+id, "applied from the set prod by admin")
	s.checkMetric(s.controller.Monitoring.Metrics(), `object="acme/web/shop",reason="Applied",set="prod"} 0`)

	s.as("ada").run(0, "cluster resize "+id+" 2")
	s.awaitDrift(record, "workers is 2 instead of 1 (by ada)")
	s.awaitSeen(record)
	update := must(s.client().Clusters.Update(t.Context(), id, types.ClusterUpdateSpec{Flavors: map[string]string{"worker": "large"}}))
	must(s.client().Tasks.Wait(t.Context(), update.ID, nil))
	s.awaitDrift(record, "workers is 2 instead of 1 (by ada); flavor is large instead of small (by admin)")
	s.as("vic").run(0, "cluster show "+id, "MatchesFiles", "(by ada)")
	s.run(5, "diff -f DIR", "since the last apply: workers is 2 instead of 1 (by ada)")
	ofProject := s.controller.Monitoring.ProjectMetrics(s.idOf("acme/web"))
	s.checkMetric(ofProject, `pleiad_object_drifted{kind="cluster",object="acme/web/shop",reason="Changed",set="prod"} 1`)
	s.checkMetric(ofProject, `!kind="host"`)

	s.describe(namedSet, cluster("shop", "workers: 2"))
	s.apply()
	s.run(0, "cluster show "+id, "applied from the set", "!by ada")
}

// awaitSeen waits until a record has been compared after the last task of its object.
func (s *site) awaitSeen(id string) {
	controltest.Await(s.World, applied.Records, "a comparison", func() bool {
		r := must(applied.Records.Get(s.Store, id))
		return !slices.ContainsFunc(all(s, store.Tasks), func(t *model.Task) bool { return t.Entity == r.Object && t.EndTime > r.Drift.Seen })
	})
}

func TestDriftEndsWhenItIsUndone(t *testing.T) {
	s := newSite(t, vm("jump", "flavor: small"))
	s.as("ada").run(0, "vm stop --yes "+s.idOf("jump"))
	s.awaitDrift("vm:acme/web/jump", "power is stopped instead of started (by ada)")
	s.run(0, "vm start "+s.idOf("jump"))
	s.awaitDrift("vm:acme/web/jump", "applied from")
}

func TestDriftThroughAnotherObject(t *testing.T) {
	s := newSite(t, "{kind: Subnet, name: first, portGroups: vmnet, cidr: 10.1.0.0/24, gateway: 10.1.0.1, default: true}")
	s.run(0, "subnet set-default net --yes")
	s.awaitDrift("subnet:first", "default is false instead of true (by admin)")
	s.run(0, "subnet show first", "Warning", "(by admin)")
}

func TestDeletedObjectIsDrift(t *testing.T) {
	s := newSite(t, namedSet, disk("data", 1))
	const record = "disk:acme/web/data"
	s.as("ada").run(0, "disk delete --yes "+s.idOf("data"))
	s.awaitDrift(record, "deleted or renamed (by ada)")
	s.run(5, "diff -f DIR", "+ disk acme/web/data", "(by ada)")
	s.checkMetric(s.controller.Monitoring.Metrics(), `object="acme/web/data",reason="Gone",set="prod"} 1`)

	s.Update(func(tx *store.Tx) error {
		r := must(applied.Records.Get(tx, record))
		r.Drift.Changes[0].Time -= (31 * 24 * time.Hour).Milliseconds()
		return applied.Records.Put(tx, r)
	})
	controltest.Await(s.World, applied.Records, "the record to expire", func() bool {
		_, err := applied.Records.Get(s.Store, record)
		return err != nil
	})
}

func TestForget(t *testing.T) {
	s := newSite(t, disk("data", 1))
	forget := func(user string, code int, parts ...string) {
		other := s.as(user)
		other.describe(disk("data", 5))
		other.run(code, "apply --forget -f DIR", parts...)
	}
	forget("stranger", 0, "!leaves the set")
	forget("vic", 1, "team.yaml:1")
	s.run(0, "disk show "+s.idOf("data"), "MatchesFiles")
	forget("ada", 0, "leaves the set")
	s.run(0, "disk show "+s.idOf("data"), "!MatchesFiles")
	s.run(0, "diff -f DIR", "No changes")
}

func TestDiffAsksTheHosts(t *testing.T) {
	team := []string{disk("data", 1), vm("jump", "flavor: small, disks: [data], power: stopped"), cluster("shop", "workers: 0")}
	s := newSite(t, team...)
	s.run(0, "deployment pause-background-tasks --yes")
	ctx, jump := t.Context(), s.idOf("jump")
	err := s.controller.Sessions.Do(ctx, s.idOf("h1"), func(d hypervisor.Driver) error {
		return errors.Join(d.ResizeVM(ctx, jump, model.Capacity{MilliCPU: 3000, Memory: 1 << 30}), d.DetachDisk(ctx, jump, s.idOf("data")), d.StartVM(ctx, jump),
			d.DeleteVM(ctx, must(s.client().Clusters.VMs(ctx, s.idOf("shop")))[0].ID))
	})
	if err != nil {
		t.Fatal(err)
	}
	viewer := s.as("vic")
	viewer.describe(team...)
	viewer.run(5, "diff -f DIR", " VM acme/web/jump", "jump on host h1: state is STARTED instead of STOPPED", "CPU count is 3 instead of 1",
		"memory is 1024 MB instead of 2048 MB", "disk data is detached", " cluster acme/web/shop", "state is missing")
	s.run(5, "diff -f DIR/base.yaml", " host h1", "jump on host h1")
	s.run(0, "diff -f DIR --skip-hosts", "!jump")

	s.SetHook(func(context.Context, sim.Call, sim.Moment) error { return errors.New("secret cause") })
	viewer.run(0, "diff -f DIR", "host h1 does not answer", "!secret cause")
}
