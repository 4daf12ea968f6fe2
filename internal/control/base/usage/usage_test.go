package usage

import (
	"encoding/json"
	"errors"
	"math"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

func step(n int) time.Time { return time.Unix(1_800_000_000, 0).Add(time.Duration(n) * Interval) }

func checkTail(t *testing.T, what string, values []*int64, want string) {
	t.Helper()
	if got, _ := json.Marshal(values[len(values)-4:]); string(got) != want {
		t.Errorf("%s: got %s, want %s", what, got, want)
	}
}

func TestPrecision(t *testing.T) {
	for v := 0.0; v < 1<<53; v = math.Ceil(v*1.01) + 1 {
		if got := levelOf(v).value(); math.Abs(got-v) > 0.0003*(v+1) {
			t.Fatalf("got %f, want about %f", got, v)
		}
	}
}

func TestRing(t *testing.T) {
	r := newRing(4*Interval, Interval)
	for _, c := range []struct {
		step  int
		value int64
		want  string
	}{
		{0, 10, "[null,null,null,10]"}, {0, unknown, "[null,null,null,10]"}, {0, 20, "[null,null,null,15]"},
		{2, 0, "[null,15,null,0]"}, {5, 7, "[0,null,null,7]"}, {4, 3, "[null,0,null,3]"}, {-9, 1, "[null,null,null,null]"},
		{1000, 1, "[null,null,null,1]"},
	} {
		r.add(step(c.step), sample{c.value})
		checkTail(t, step(c.step).String(), r.read(step(c.step)).MilliCPU, c.want)
	}
}

func TestRecord(t *testing.T) {
	type usages = map[string]hypervisor.Usage
	m := New(tasks.Base{}, nil)
	vms := []*model.VM{{Meta: model.Meta{ID: "a"}, HostID: "h1", ClusterID: "c"}, {Meta: model.Meta{ID: "b"}, HostID: "h2", ClusterID: "c"}}
	second := []*reading{{step(0), usages{"b": {MilliCPU: 7}}}, {step(1), usages{"b": {MilliCPU: 7}}}, {}, {time: step(3)}}
	for i, seconds := range []time.Duration{100, 115, 1, 4} { // a restarts, h2 misses a round, and then b is stopped
		first := &reading{step(i), usages{"a": {CPUTime: seconds * time.Second, Memory: 50}, "foreign": {Memory: 9}}}
		m.record(step(i), map[string]*reading{"h1": first, "h2": second[i]}, vms)
	}
	file, restarted := filepath.Join(t.TempDir(), "usage"), New(tasks.Base{}, nil)
	if err := errors.Join(m.save(file), restarted.load(file)); err != nil {
		t.Fatal(err)
	}
	hour := func(id string) model.UsageSeries { return restarted.series[id].Hour.read(step(3)) }
	checkTail(t, "CPU of a", hour("a").MilliCPU, "[null,500,null,100]")
	checkTail(t, "CPU of b", hour("b").MilliCPU, "[7,7,null,null]")
	checkTail(t, "CPU of h2", hour("h2").MilliCPU, "[7,7,null,0]")
	checkTail(t, "CPU of the cluster", hour("c").MilliCPU, "[7,507,null,100]")
	checkTail(t, "memory of the cluster", hour("c").Memory, "[50,50,null,50]")
	checkTail(t, "memory of h1", hour("h1").Memory, "[50,50,50,50]")
	checkTail(t, "disk of h1", hour("h1").Disk, "[null,null,null,null]")
	checkTail(t, "day of a", m.series["a"].Day.read(step(3)).MilliCPU, "[null,null,null,300]")
	if m.record(step(4), nil, nil); len(m.series) > 0 {
		t.Errorf("got %d series of deleted objects, want none", len(m.series))
	}
}
