package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// photonRate is Photon Controller's published rate of placements per second among 10,000 hosts
// with 8 threads. It covers only the choice of a host.
const photonRate = 1904.0

// benchmarks runs the Go benchmarks of placement and of the store.
func (b *bench) benchmarks(ctx context.Context) error {
	choice, err := b.goBench(ctx, "./internal/rules/placement", "^BenchmarkChoose10000Hosts$/^(one|cluster-of-3)$")
	if err != nil {
		return err
	}
	for _, r := range []struct{ name, label string }{
		{"BenchmarkChoose10000Hosts/one", "placements among 10,000 hosts, 8 threads, choice only"},
		{"BenchmarkChoose10000Hosts/cluster-of-3", "  as clusters of three nodes"},
	} {
		if err := b.addPlacements(choice, r.name, "placements/s", r.label, "20,000/s"); err != nil {
			return err
		}
	}
	committed, err := b.goBench(ctx, "./internal/control", "^BenchmarkPlaceCommitted$")
	if err != nil {
		return err
	}
	if len(committed) == 0 {
		b.table.add(row{label: "  committed with quota", result: "not measured: there is no benchmark", goal: "5,000/s"})
	}
	for _, name := range slices.Sorted(maps.Keys(committed)) {
		if err := b.addPlacements(committed, name, "placements/s", "  committed with quota"+variant(name), "5,000/s"); err != nil {
			return err
		}
	}
	return b.store(ctx)
}

func (b *bench) addPlacements(r results, name, unit, label, goal string) error {
	v, err := r.get(name, unit)
	if err == nil {
		b.table.add(row{label, rate(v), "Photon Controller, choice only: " + rate(photonRate), ratio(v, photonRate), goal})
	}
	return err
}

func (b *bench) store(ctx context.Context) error {
	r, err := b.goBench(ctx, "./internal/store", "^Benchmark(CreateSerial|Create32Writers|Ledger64Writers)$")
	if err != nil {
		return err
	}
	serial, err := r.get("BenchmarkCreateSerial", "ns/op")
	if err != nil {
		return err
	}
	rows := []struct{ label, unit, a, against, other string }{
		{"store: 64 writers booking on one account, grouped", "bookings/s",
			"BenchmarkLedger64Writers/grouped", "optimistic ", "BenchmarkLedger64Writers/optimistic"},
		{"store: VMs created by 32 writers, grouped", "creates/s",
			"BenchmarkCreate32Writers/group=g", "ungrouped ", "BenchmarkCreate32Writers/group="},
	}
	for _, w := range rows {
		a, err := r.get(w.a, w.unit)
		if err != nil {
			return err
		}
		other, err := r.get(w.other, w.unit)
		if err != nil {
			return err
		}
		b.table.add(row{w.label, rate(a), w.against + rate(other), ratio(a, other), ""})
	}
	ungrouped, err := r.get("BenchmarkCreate32Writers/group=", "creates/s")
	if err != nil {
		return err
	}
	b.table.add(row{"store: VMs created by 32 writers, ungrouped", rate(ungrouped), "one writer " + rate(1e9/serial), ratio(ungrouped*serial, 1e9), ""})
	return nil
}

// vsphere compares the driver with a loop that makes the same calls with govmomi alone.
func (b *bench) vsphere(ctx context.Context) error {
	r, err := b.goBench(ctx, "./internal/hypervisor/vsphere", "^BenchmarkCreate$")
	if err != nil {
		return err
	}
	get := func(unit string) float64 {
		v, missing := r.get("BenchmarkCreate", unit)
		err = cmp.Or(err, missing)
		return v
	}
	driver, plain, calls, plainCalls := get("VMs/s"), get("plain-VMs/s"), get("calls/VM"), get("plain-calls/VM")
	if err != nil {
		return err
	}
	b.table.add(row{"vSphere simulator: VMs created and started", rate(driver), "plain govmomi " + rate(plain), ratio(driver, plain), "0.9"})
	b.table.add(row{"  calls per VM", fmt.Sprintf("%.1f", calls), fmt.Sprintf("plain govmomi %.1f", plainCalls), ratio(calls, plainCalls), ""})
	return nil
}

// results are the medians of benchmarks, by name and unit.
type results map[string]map[string]float64

func (r results) get(name, unit string) (float64, error) {
	v, ok := r[name][unit]
	if !ok {
		return 0, fmt.Errorf("benchmark %s did not report %s", name, unit)
	}
	return v, nil
}

// variant returns the name of the sub-benchmark as a label suffix, or "".
func variant(name string) string {
	if _, sub, ok := strings.Cut(name, "/"); ok {
		return ": " + sub
	}
	return ""
}

// goBench runs benchmarks of a package three times.
func (b *bench) goBench(ctx context.Context, pkg, pattern string) (results, error) {
	cmd := b.programs.command(ctx, "go", "test", "-run", "^$", "-bench", pattern, "-count", "3", "-timeout", "10m", pkg)
	// The store must be on a disk, because the benchmarks measure the cost of fsync.
	tmp := b.path("tmp")
	if err := os.MkdirAll(tmp, 0o700); err != nil {
		return nil, err
	}
	cmd.Env = append(os.Environ(), "TMPDIR="+tmp)
	out, err := b.programs.output(cmd)
	if err != nil {
		return nil, err
	}
	return parseBench(out, runtime.GOMAXPROCS(0))
}

// parseBench parses the output of go test -bench. Each line has a name (with the suffix -procs
// unless procs is 1), a count, and pairs of value and unit.
func parseBench(text string, procs int) (results, error) {
	values := map[string]map[string][]float64{}
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < 4 || len(f)%2 != 0 || !strings.HasPrefix(f[0], "Benchmark") {
			continue
		}
		name := f[0]
		if procs != 1 {
			name = strings.TrimSuffix(name, fmt.Sprintf("-%d", procs))
		}
		if values[name] == nil {
			values[name] = map[string][]float64{}
		}
		for i := 2; i < len(f); i += 2 {
			v, err := strconv.ParseFloat(f[i], 64)
			if err != nil {
				return nil, fmt.Errorf("line %q: %w", line, err)
			}
			values[name][f[i+1]] = append(values[name][f[i+1]], v)
		}
	}
	r := results{}
	for name, units := range values {
		r[name] = map[string]float64{}
		for unit, v := range units {
			r[name][unit] = median(v)
		}
	}
	return r, nil
}
