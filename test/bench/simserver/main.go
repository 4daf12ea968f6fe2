// Command simserver is a Pleiad server with simulated hosts, which lets `make bench` measure
// sizes that no test machine could run. It prints the same start-up lines as `pleiad server`.
//
// It supports only Kubernetes, and stores real records for it: VMs, keys, certificates and
// plans. With -remote-hosts, another process runs the hosts and the agents. Otherwise there are no
// agents, a cluster is ready once its VMs have started and have plans, and the hosts lose their VMs
// when this process exits.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/test/etcdmember"
	"github.com/pleiad/pleiad/test/simhosts"
	"github.com/pleiad/pleiad/web"
)

func main() {
	dir := flag.String("data-dir", "", "`DIR` for the server's data")
	hosts := flag.Int("hosts", 0, "number of hosts, named sim-0, sim-1, …")
	listen := flag.String("listen", "127.0.0.1:0", "`ADDRESS` to listen on")
	etcd := flag.String("etcd", "", "`URLS` of an etcd that several servers share, comma separated")
	sealKey := flag.String("seal-key", "", "`FILE` of the sealing key that the servers share")
	remote := flag.String("remote-hosts", "", "`URL` of simulated hosts in another process")
	role := flag.String("etcd-member", "", "run only the etcd member that this `JSON` document describes")
	profile := flag.String("profile", "", "`PREFIX` of the files for profiles; SIGUSR1 starts the next ones")
	flag.Parse()
	if *role != "" {
		var m etcdmember.Member
		err := json.Unmarshal([]byte(*role), &m)
		if err == nil {
			err = m.Serve()
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "simserver:", err)
			os.Exit(1)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	fleet := sim.New()
	for i := range *hosts {
		fleet.AddHost(fmt.Sprintf("sim-%d", i), sim.DefaultFacts(64, 256<<30, 8<<40))
	}
	var k kind.Kind = agentless{}
	connectors, endpoints := hypervisor.Connectors{"sim": fleet}, []string(nil)
	if *remote != "" {
		connectors["sim"], k = simhosts.Connector{URL: *remote}, kubernetes.Kind{}
	}
	if *etcd != "" {
		endpoints = strings.Split(*etcd, ",")
	}
	stopProfiles := startProfiles(*profile)
	err := server.Run(ctx, server.Options{
		DataDir: *dir, Listen: *listen, Advertise: []string{"127.0.0.1"},
		SealKey: *sealKey, EtcdEndpoints: endpoints, Kinds: kind.NewRegistry(k), Connectors: connectors,
		Version: "bench", Commit: "bench", Page: web.Files(),
		Logger: slog.New(slog.NewJSONHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})),
		Ready: func(address, fingerprint string) {
			fmt.Printf("serving on https://%s\nSHA-256 of its CA: %s\n", address, fingerprint)
		},
	})
	err = errors.Join(err, stopProfiles())
	if err != nil {
		fmt.Fprintln(os.Stderr, "simserver:", err)
		os.Exit(1)
	}
}

// agentless is the Kubernetes kind for VMs without agents.
type agentless struct{ kubernetes.Kind }

// Decide decides like the Kubernetes kind, but does not wait for reports from nodes.
func (k agentless) Decide(v kind.View) kind.Decision {
	d := k.Kind.Decide(v)
	d.Ready = len(d.Issue) == 0 && d.Failed == nil
	for _, n := range v.Nodes {
		d.Ready = d.Ready && n.VM.State == model.VMStarted
	}
	return d
}
