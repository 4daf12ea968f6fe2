// Command bench measures Pleiad and prints a table of results, each with a baseline and the
// ratio between the two. `make bench` runs it. All results come from one run on one machine,
// and no result can fail the run. It measures:
//
//   - A cluster of one master and two workers, alternating with hack/by-hand
//     on a private LXD daemon; also clusters of the other kinds, and standalone VMs.
//   - pgbench on a PostgreSQL cluster, alternating with one set up by hand on the same nodes.
//   - "docker run" in a project, alternating with the same command on a swarm's node.
//   - Placement and the store, with the Go benchmarks of their packages.
//   - The vSphere driver against a plain govmomi loop, on the simulator.
//   - The server with 10,000 VMs on simulated hosts: memory, latencies, start-up.
//   - "pleiad diff" of 100 and of 1,000 clusters, against listing them.
//   - A fleet (`make bench-scale`): 1,000 clusters with simulated agents, 10,000 idle nodes on one
//     server and 2,000 on three, and 10,000 clusters through a restart of their server.
//
// It needs root, and the packages and programs that `make bench` provides. It keeps its files
// in one directory under /var/tmp and cleans up on exit, even when interrupted.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// bench holds the settings and results of a run.
type bench struct {
	pleiad, simserver, byHand, image, kindImages string
	pairs, vms, clusters, manyClusters           int
	// baseline is the simserver of another commit, or empty.
	baseline string
	// endpoints overrides the server URLs of the simulated nodes.
	endpoints []string
	profile   string
	dir       string
	// raw is the full log. out writes to both standard output and raw.
	raw, out io.Writer
	programs runner
	table    table
}

func main() {
	b := &bench{}
	raw := flag.String("raw", "", "`FILE` for the full log")
	parts := flag.String("parts", "cluster,postgresql,containers,go,vsphere,scale,diff", "which parts to measure: cluster, postgresql, containers, go, vsphere, scale, diff, fleet, replicas, large")
	endpoints := flag.String("endpoints", "", "`URLS` of the servers that simulated nodes connect to, comma separated (default: the measured server)")
	flag.IntVar(&b.clusters, "clusters", 1000, "number of clusters (1 master, 2 workers) in the fleet; a multiple of 100")
	flag.IntVar(&b.manyClusters, "many-clusters", 10_000, "number of clusters in the part large; a multiple of 1000")
	flag.StringVar(&b.profile, "profile", "", "`PREFIX` of files with the server's profiles, for each phase of the parts fleet, replicas and large")
	flag.StringVar(&b.baseline, "baseline", "", "the simserver `PROGRAM` of another commit, to compare the fleet with")
	flag.StringVar(&b.pleiad, "pleiad", "", "the pleiad `PROGRAM`")
	flag.StringVar(&b.simserver, "simserver", "", "the simserver `PROGRAM`")
	flag.StringVar(&b.byHand, "by-hand", "", "the `SCRIPT` that creates a cluster by hand")
	flag.StringVar(&b.image, "image", "", "`FILE` of the node image")
	flag.StringVar(&b.kindImages, "kind-images", "", "`FILES` of the node images of other kinds, separated by spaces")
	flag.IntVar(&b.pairs, "pairs", 3, "number of clusters to create by hand, and with Pleiad")
	flag.IntVar(&b.vms, "vms", 10_000, "number of simulated VMs; a multiple of 1000, at least 2000")
	flag.Parse()
	if *endpoints != "" {
		b.endpoints = strings.Split(*endpoints, ",")
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := b.run(ctx, *raw, strings.Split(*parts, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func (b *bench) run(ctx context.Context, raw string, parts []string) (err error) {
	if b.pairs < 1 || b.vms <= pageSize*clusterSize || b.vms%(pageSize*clusterSize) != 0 {
		return fmt.Errorf("-pairs must be at least 1, and -vms a multiple of %d greater than %[1]d", pageSize*clusterSize)
	}
	if b.clusters < fleetStep || b.clusters%fleetStep != 0 || b.vms < 3*b.clusters {
		return fmt.Errorf("-clusters must be a multiple of %d, and -vms at least 3 times -clusters", fleetStep)
	}
	if b.manyClusters < 1 || b.manyClusters%(10*fleetStep) != 0 {
		return fmt.Errorf("-many-clusters must be a multiple of %d", 10*fleetStep)
	}
	f, err := os.Create(raw)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	b.raw, b.out = f, io.MultiWriter(os.Stdout, f)
	b.programs = runner{log: f}
	// The path must be short because it holds LXD's sockets, and on a disk, which /tmp may not be.
	if b.dir, err = os.MkdirTemp("/var/tmp", "plbench"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.dir)) }()
	if err := os.Chmod(b.dir, 0o711); err != nil { // containers must reach their root file systems in it
		return err
	}
	return b.measureParts(ctx, b.parts(), parts)
}

// measureParts runs the named parts and prints the table. A run can take over an hour, so it checks
// all names first, and prints what it has measured also if a part fails or ctx ends.
func (b *bench) measureParts(ctx context.Context, parts map[string]func(context.Context) error, names []string) error {
	for _, name := range names {
		if parts[name] == nil {
			return fmt.Errorf("unknown part %q; choose from %s", name, strings.Join(slices.Sorted(maps.Keys(parts)), ", "))
		}
	}
	b.table.head = fmt.Sprintf("%s on %d CPUs; load at the start: %s", time.Now().Format(time.DateTime), runtime.NumCPU(), load())
	var errs []error
	for _, name := range names {
		if ctx.Err() != nil {
			break
		}
		fmt.Fprintf(b.out, "== %s (load %s)\n", name, load())
		began := time.Now()
		if err := parts[name](ctx); err != nil {
			err = fmt.Errorf("part %s: %w", name, err)
			fmt.Fprintln(b.out, err)
			errs = append(errs, err)
		}
		fmt.Fprintf(b.out, "   %.0f s\n", time.Since(began).Seconds())
	}
	b.table.head += "; at the end: " + load()
	fmt.Fprintln(b.out)
	return errors.Join(append(errs, context.Cause(ctx), b.table.print(b.out))...)
}

func (b *bench) parts() map[string]func(context.Context) error {
	return map[string]func(context.Context) error{
		"cluster": b.cluster, "postgresql": database{b}.measure, "containers": b.containers, "go": b.benchmarks, "vsphere": b.vsphere,
		"scale": b.scale, "diff": differ{bench: b}.measure,
		"fleet": fleets{b}.fleet, "replicas": fleets{b}.replicas, "large": fleets{b}.large,
	}
}

// load returns the load averages over 1, 5 and 15 minutes.
func load() string {
	text, err := os.ReadFile("/proc/loadavg")
	fields := strings.Fields(string(text))
	if err != nil || len(fields) < 3 {
		return "unknown"
	}
	return strings.Join(fields[:3], " ")
}

// path returns a path in the run's directory.
func (b *bench) path(elem ...string) string {
	return filepath.Join(append([]string{b.dir}, elem...)...)
}
