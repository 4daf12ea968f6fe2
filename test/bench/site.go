package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/test/simhosts"
)

// otherFiles is the number of file descriptors for anything but the nodes' links, such as the
// requests of the nodes that are being set up.
const otherFiles = 2000

// site has simulated hosts with their nodes. It runs in this process, so it outlives the servers
// and does not count towards their memory and CPU time.
type site struct {
	agents *agents
	// vms is the number of VMs that the hosts have room for.
	vms   int
	url   string
	close func()
}

// newSite returns hosts for a number of nodes, or for fewer if the limit of open files requires it.
func (b fleets) newSite(ctx context.Context, nodes int) (*site, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return nil, err
	}
	if room := (int(limit.Max) - otherFiles) / vmsPerHost * vmsPerHost; room < nodes {
		fmt.Fprintf(b.out, "   the limit of %d open files allows %d nodes instead of %d\n", limit.Max, room, nodes)
		nodes = room
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	fleet, a := sim.New(), newAgents(b.endpoints)
	fleet.Agent = a.run
	for i := range nodes / vmsPerHost {
		fleet.AddHost(fmt.Sprintf("sim-%d", i), sim.DefaultFacts(64, 256<<30, 8<<40))
	}
	hosts := &http.Server{Handler: simhosts.Handler(fleet), ReadHeaderTimeout: time.Minute}
	var serving sync.WaitGroup
	serving.Go(func() { _ = hosts.Serve(listener) }) // a failure shows as hosts that do not answer
	return &site{agents: a, vms: nodes, url: "http://" + listener.Addr().String(), close: func() {
		_ = hosts.Close()
		serving.Wait()
		fleet.Close()
	}}, nil
}

// installation is a site with its servers and a project.
type installation struct {
	*site
	servers []*server
	client  *client.Client
	project string
}

// install starts one server for a new site. The caller must call stop.
func (b fleets) install(ctx context.Context, nodes int, simserver, dir string, args ...string) (_ *installation, err error) {
	in := &installation{}
	if in.site, err = b.newSite(ctx, nodes); err != nil {
		return nil, err
	}
	s, err := b.programs.serve(ctx, simserver, append(args, "-data-dir", dir, "-remote-hosts", in.url)...)
	if err == nil {
		in.servers = []*server{s}
		in.client, err = adminClient(s.client, dir)
	}
	if err == nil {
		in.project, err = b.setUpFor(ctx, in.client, in.vms)
	}
	if err != nil {
		return nil, errors.Join(err, in.stop())
	}
	return in, nil
}

func (in *installation) stop() (err error) {
	if in.client != nil {
		in.client.Close()
	}
	for _, s := range in.servers {
		err = errors.Join(err, s.stop())
	}
	in.close()
	return err
}
