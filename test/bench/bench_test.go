package main

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestParseBench(t *testing.T) {
	const text = `goos: linux
BenchmarkChoose/cluster-of-8-8  	    1000	   20 ns/op	 100.5 placements/s	 3 B/op
BenchmarkChoose/cluster-of-8-8  	    1000	   10 ns/op	 300.5 placements/s	 3 B/op
BenchmarkChoose/cluster-of-8-8  	    1000	   60 ns/op	 200.5 placements/s	 3 B/op
BenchmarkSilent
PASS
`
	r, err := parseBench(text, 8)
	if err != nil {
		t.Fatal(err)
	}
	if v, err := r.get("BenchmarkChoose/cluster-of-8", "placements/s"); err != nil || v != 200.5 {
		t.Errorf("placements/s: got %v, %v, want 200.5", v, err)
	}
	if v, err := r.get("BenchmarkChoose/cluster-of-8", "ns/op"); err != nil || v != 20 {
		t.Errorf("ns/op: got %v, %v, want 20", v, err)
	}
	if _, err := r.get("BenchmarkChoose/cluster-of-8", "things/s"); err == nil {
		t.Error("got no error for a unit that was not reported, want one")
	}
	// With GOMAXPROCS=1, names have no suffix.
	if r, err = parseBench(strings.ReplaceAll(text, "-8-8", "-8"), 1); err != nil || r["BenchmarkChoose/cluster-of-8"] == nil {
		t.Errorf("with one processor: got %v, %v, want a result for cluster-of-8", r, err)
	}
}

func TestParsePhases(t *testing.T) {
	phases, err := parsePhases("launch 3.72\ntotal 31.27\n")
	if err != nil || len(phases) != 2 || phases["total"] != 31.27 {
		t.Errorf("got %v, %v, want 2 phases with total 31.27", phases, err)
	}
	if _, err := parsePhases("launch 3.72\nkubeadm join\n"); err == nil {
		t.Error("got no error for a malformed line, want one")
	}
}

func TestStatisticsAndFormatting(t *testing.T) {
	if m := median([]float64{9, 1, 5}); m != 5 {
		t.Errorf("median: got %v, want 5", m)
	}
	if m := median([]float64{9, 1, 5, 3}); m != 4 {
		t.Errorf("median of four values: got %v, want 4", m)
	}
	var took []time.Duration
	for i := range 200 {
		took = append(took, time.Duration(200-i))
	}
	if p := percentile(took, 99); p != 198 {
		t.Errorf("p99: got %d, want 198", p)
	}
	if p := percentile(took[:1], 50); p != 200 {
		t.Errorf("p50 of one value: got %d, want 200", p)
	}
	for got, want := range map[string]string{
		rate(1234567.8): "1,234,568/s", rate(999): "999/s", ratio(29, 2): "14", ratio(1, 2): "0.50", ratio(1, 0): "",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	var out strings.Builder
	tab := table{head: "load 1"}
	tab.add(row{label: "a", result: "1 s", ratio: "2"})
	if err := tab.print(&out); err != nil || !strings.HasSuffix(out.String(), "a     1 s     -            2      -\n") {
		t.Errorf("got %q, %v, want an aligned row with dashes in the empty cells", out.String(), err)
	}
}

func TestInterruptedRunPrintsItsResults(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var out strings.Builder
	b := &bench{out: &out}
	err := b.measureParts(ctx, map[string]func(context.Context) error{
		"first":  func(context.Context) error { b.table.add(row{label: "a result"}); return nil },
		"second": func(context.Context) error { interrupt(); return nil },
		"third":  func(context.Context) error { t.Error("a part ran after the interruption"); return nil },
	}, []string{"first", "second", "third"})
	if !errors.Is(err, context.Canceled) || !strings.Contains(out.String(), "a result") {
		t.Errorf("got %v and %q, want the interruption and the first part's row", err, out.String())
	}
}

func TestUnknownPartIsRefusedBeforeAnyRuns(t *testing.T) {
	b := &bench{out: &strings.Builder{}}
	err := b.measureParts(t.Context(), map[string]func(context.Context) error{
		"fleet": func(context.Context) error { t.Error("a part ran"); return nil },
	}, []string{"fleet", "lrage"})
	if want := `unknown part "lrage"; choose from fleet`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
