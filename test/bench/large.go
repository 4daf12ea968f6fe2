package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

// largeMemory is the memory limit that docs/operate/server.md advises for a server with 3 GB.
const largeMemory = "2600MiB"

// large measures one server with many clusters: their creation, their idle cost, and a restart.
func (b fleets) large(ctx context.Context) (err error) {
	address, err := porttest.Reserve("127.0.0.1")
	if err != nil {
		return err
	}
	dir := b.path("large")
	b.programs.env = []string{"GOMEMLIMIT=" + largeMemory}
	defer func() { b.programs.env = nil }()
	in, err := b.install(ctx, 3*b.manyClusters, b.simserver, dir, append(b.profileFlags("large"), "-listen", address)...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.stop()) }()
	// If there are too few nodes for two workers each, the workers are spread evenly.
	workersUpTo := func(clusters int) int { return clusters * (in.vms - b.manyClusters) / b.manyClusters }
	samples, err := b.createFleet(ctx, in, b.manyClusters, func(i int) int { return workersUpTo(i+1) - workersUpTo(i) })
	if err != nil {
		return err
	}
	last, tenth := len(samples)-1, (len(samples)-1)/10
	early, late := cpuPerCluster(samples[0], samples[tenth]), cpuPerCluster(samples[last-tenth], samples[last])
	b.table.add(row{fmt.Sprintf("%d clusters with %d nodes, nothing to READY", b.manyClusters, in.vms), seconds(samples[last].at.Seconds()), "", "", ""})
	b.table.add(row{"  server CPU time per cluster, last tenth", milliseconds(late), "first tenth: " + milliseconds(early), ratio(late, early), "1"})
	idle, err := in.measureIdle(ctx)
	if err != nil {
		return err
	}
	largest := slices.MaxFunc(samples, func(a, b sample) int { return cmp.Compare(a.memory.all-a.memory.files, b.memory.all-b.memory.files) })
	b.table.add(row{"  the server's memory at its largest sample", largest.memory.String(), "", "", "3072 MB"})
	idle.report(&b.table, nil)
	return b.restart(ctx, in, dir)
}

// restart replaces the server's process, and reads all clusters while the nodes reconnect.
func (b fleets) restart(ctx context.Context, in *installation, dir string) error {
	old, stopping := in.servers[0], time.Now()
	in.servers = nil
	if err := old.stop(); err != nil {
		return err
	}
	stopped := time.Since(stopping)
	s, err := b.programs.serve(ctx, old.cmd.Path, old.cmd.Args[1:]...)
	if err != nil {
		return err
	}
	in.servers = []*server{s}
	began := time.Now()
	var list, page string
	var readers sync.WaitGroup
	readers.Go(func() {
		list = timed(func() error { _, err := in.client.Clusters.List(ctx, in.project); return err })
	})
	readers.Go(func() { page = timed(func() error { return s.loadClustersLikeThePage(ctx, dir) }) })
	err = in.agents.awaitHeartbeats(ctx, began)
	reconnected := time.Since(began)
	readers.Wait()
	m, merr := s.memory()
	if err := errors.Join(err, merr); err != nil {
		return err
	}
	replaced, err := in.countReplaced(ctx)
	b.table.add(row{"restart: until the server has stopped", seconds(stopped.Seconds()), "", "", ""})
	b.table.add(row{"  then until it is healthy", seconds(s.startUp.Seconds()), "", "", ""})
	b.table.add(row{"  then until each node has had a heartbeat answered", seconds(reconnected.Seconds()), "", "", ""})
	b.table.add(row{"  meanwhile, listing all clusters", list, "", "", ""})
	b.table.add(row{"  meanwhile, the page's stream of all clusters", page, "", "", ""})
	b.table.add(row{"  the server's memory afterwards", m.String(), "", "", "3072 MB"})
	b.table.add(row{"  clusters that have replaced a node", fmt.Sprint(replaced), "", "", "0"})
	return errors.Join(err, s.endPhase())
}

// timed returns how long a function takes, and its error if it fails.
func timed(do func() error) string {
	began := time.Now()
	if err := do(); err != nil {
		return fmt.Sprintf("failed after %s: %v", seconds(time.Since(began).Seconds()), err)
	}
	return seconds(time.Since(began).Seconds())
}

func (in *installation) countReplaced(ctx context.Context) (n int, err error) {
	all, err := in.client.Clusters.List(ctx, in.project)
	for _, cl := range all {
		for _, c := range cl.Conditions {
			if c.Reason == "Replaced" {
				n++
			}
		}
	}
	return n, err
}

// loadClustersLikeThePage reads the event stream until it has all clusters.
func (s *server) loadClustersLikeThePage(ctx context.Context, dataDir string) error {
	token, err := os.ReadFile(dataDir + "/admin.token")
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.client.Endpoints[0]+"/v1/events?kinds=cluster", nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	transport := trusting(s.certificate)
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport, Timeout: 5 * time.Minute}).Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	for lines := bufio.NewReader(response.Body); ; {
		line, err := lines.ReadString('\n')
		if err != nil || strings.Contains(line, `"synced":true`) {
			return err
		}
	}
}
