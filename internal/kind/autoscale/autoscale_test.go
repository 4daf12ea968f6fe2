package autoscale

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
)

var update = flag.Bool("update", false, "write the output of the scenarios to testdata")

// TestScenarios runs the scripts in testdata. Their commands are:
//
//	pool NAME NODES MIN-MAX CPUS [TAINT]  sets a pool. Its nodes NAME-0… have the label pool=NAME,
//	                                      offer 100m less than CPUS, and may be idle for a minute
//	pod NAME,NAME CPU FIELD=VALUE...      sets pods of a ReplicaSet, pending unless they have a node
//	line WORD FIELD...                    sets another line of the snapshot; "-" is an empty field
//	gone NAME...                          removes pods, nodes or the lines with this WORD
//	reset                                 removes everything
//	decide [DURATION]                     lets time pass, and prints the decision
func TestScenarios(t *testing.T) {
	kindtest.Play(t, *update, func() kindtest.Command { return newScene().command })
}

type scene struct {
	lines  map[string]string
	pools  []Pool
	memory kind.ScalingMemory
	now    int64
}

func newScene() *scene { return &scene{lines: map[string]string{}, now: 1} }

var podFields = strings.Fields(`namespace name labels owners deleted phase unschedulable nominated node selector affinity
	tolerations spread containers sidecars inits whole overhead ports claims hostPath`)

func (s *scene) command(name string, args []string) ([]string, error) {
	switch name {
	case "pool":
		return nil, s.setPool(args)
	case "pod":
		for pod := range strings.SplitSeq(args[0], ",") {
			s.setPod(pod, args[1], args[2:])
		}
	case "line":
		s.lines[args[0]] = strings.ReplaceAll(strings.Join(args, "\t"), "\t-", "\t")
	case "gone":
		maps.DeleteFunc(s.lines, func(key, _ string) bool { return slices.Contains(args, key) })
	case "reset":
		*s = *newScene()
	case "decide":
		passed, _ := time.ParseDuration(strings.Join(args, ""))
		snapshot, err := parseLines(strings.Join(slices.Sorted(maps.Values(s.lines)), "\n"))
		if err != nil {
			return nil, err
		}
		s.now += passed.Milliseconds()
		d := Decide(snapshot, s.pools, s.memory, s.now)
		s.memory = d.Memory
		return []string{fmt.Sprintf("%+d %s: %s", d.Add-len(d.Remove), d.Condition.Reason, d.Condition.Message)}, nil
	default:
		return nil, fmt.Errorf("unknown command %s", name)
	}
	return nil, nil
}

func (s *scene) setPool(args []string) error {
	var p Pool
	var cpus int64
	if _, err := fmt.Sscanf(strings.Join(args, " "), "%s %d %d-%d %d", &p.Name, &p.Count, &p.Autoscaling.Min, &p.Autoscaling.Max, &cpus); err != nil {
		return err
	}
	p.Labels, p.Capacity = map[string]string{"pool": p.Name}, model.Capacity{MilliCPU: cpus * 1000, Memory: cpus << 30}
	if p.Autoscales() {
		p.Autoscaling.IdleSeconds = 60
	}
	for _, key := range args[4:] {
		p.Taints = append(p.Taints, model.Taint{Key: key, Effect: "NoSchedule"})
	}
	taints, err := json.Marshal(p.Taints)
	maps.DeleteFunc(s.lines, func(key, _ string) bool { return strings.HasPrefix(key, p.Name+"-") })
	for i := range p.Count {
		name := fmt.Sprint(p.Name, "-", i)
		p.Nodes = append(p.Nodes, name)
		s.lines[name] = strings.Join([]string{"node", name, fmt.Sprintf(`{"pool":%q,"kubernetes.io/hostname":%q}`, p.Name, name), string(taints),
			fmt.Sprintf(`{"cpu":"%dm","memory":"%dGi","pods":"110"}`, cpus*1000-100, cpus), "True"}, "\t")
	}
	s.pools = append(slices.DeleteFunc(s.pools, func(o Pool) bool { return o.Name == p.Name }), p)
	return err
}

func (s *scene) setPod(name, cpu string, pairs []string) {
	values := map[string]string{"namespace": "shop", "name": name, "labels": `{"app":"web"}`, "unschedulable": "False",
		"owners": `[{"kind":"ReplicaSet","controller":true}]`, "containers": `{"cpu":"` + cpu + `"}`}
	for _, pair := range pairs {
		key, v, _ := strings.Cut(pair, "=")
		values[key] = strings.ReplaceAll(v, "required", "requiredDuringSchedulingIgnoredDuringExecution")
	}
	s.lines[name] = "pod"
	for _, f := range podFields {
		s.lines[name] += "\t" + values[f]
	}
}

// Tenants control what their nodes report. No snapshot may take a pool out of its range.
func FuzzSnapshot(f *testing.F) {
	s := newScene()
	if err := s.setPool(strings.Fields("a 2 1-3 2")); err != nil {
		f.Fatal(err)
	}
	s.setPod("p", "1", []string{`spread=[{"maxSkew":1,"topologyKey":"pool","whenUnsatisfiable":"DoNotSchedule","labelSelector":{}}]`})
	f.Add(strings.Join(slices.Sorted(maps.Values(s.lines)), "\n"))
	f.Fuzz(func(t *testing.T, text string) {
		snapshot, err := parseLines(text)
		if err != nil {
			return
		}
		d := Decide(snapshot, s.pools, kind.ScalingMemory{IdleSince: map[string]int64{"a-0": 1, "a-1": 1}}, 1e6)
		if d.Add+len(d.Remove) > 1 {
			t.Errorf("got %+v, want a change of at most one node", d)
		}
	})
}
