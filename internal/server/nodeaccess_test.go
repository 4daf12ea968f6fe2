package server

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/store"
)

// fakeJournal stands in for journalctl. It prints the file journal next to it, and knows only the unit kubelet.
const fakeJournal = `#!/bin/sh
case "$*" in
*--field*) echo kubelet.service ;;
*--unit=kubelet*--follow) exec tail -n +1 -f "${0%/*}/journal" ;;
*--unit=kubelet*) cat "${0%/*}/journal" ;;
*--unit=*) ;;
*) cat "${0%/*}/journal" ;;
esac
`

// patient is a cluster whose only node has the real agent. That runs calls for real, but none of the plan's programs.
type patient struct {
	*team
	nodeID, clusterID string
	journal           string
	// secret is a line of the cluster's CA key, which the journal has.
	secret    string
	stopAgent func()
}

func newPatient(t *testing.T, o Options) *patient {
	bin := t.TempDir()
	check(t, os.WriteFile(filepath.Join(bin, "journalctl"), []byte(fakeJournal), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	p, booted := &patient{team: &team{t: t, fleet: sim.New()}, journal: filepath.Join(bin, "journal")}, make(chan []byte, 1)
	t.Cleanup(p.fleet.Close)
	p.fleet.Agent = func(_ context.Context, _ string, spec hypervisor.VMSpec) { booted <- spec.UserData }
	o.Advertise, o.Started = []string{"127.0.0.1"}, func(c *control.Controller) { p.controller = c }
	p.running = startWith(t, p.fleet, o)
	p.admin = p.createCluster(t, p.fleet)
	p.admin.does("project set web", "")
	boot, err := bootstrap.ParseUserData(<-booted)
	check(t, err)
	p.startAgent(boot)

	records := p.controller.Nodes.Store
	for e := range nodes.Reports.Watch(t.Context(), records, store.WatchOptions{Present: true}) {
		if e.New.PlanHash != "" { // it has a link, and the cluster has its secrets
			break
		}
	}
	for e := range store.VMs.Watch(t.Context(), records, store.WatchOptions{Present: true}) {
		if p.nodeID, p.clusterID = e.ID, e.New.ClusterID; e.New.State == "STARTED" {
			break
		}
	}
	secrets, err := clusters.Secrets.Get(records, p.clusterID)
	check(t, err)
	p.secret = mask.Lines(string(secrets.Secrets["ca"].Key))[0]
	check(t, os.WriteFile(p.journal, []byte("2020-01-01T00:00:00+0000 old\n2099-01-01T00:00:00+0000 key "+p.secret+" \x1b[2J\n"), 0o600))
	return p
}

func (p *patient) startAgent(boot bootstrap.Bootstrap) {
	root := p.t.TempDir()
	boot.Network = nil // the agent would wait for the VM's network card
	document, err := json.Marshal(boot)
	check(p.t, err)
	check(p.t, os.MkdirAll(filepath.Dir(root+bootstrap.Path), 0o700))
	check(p.t, os.WriteFile(root+bootstrap.Path, document, 0o600))
	ctx, cancel := context.WithCancel(p.t.Context())
	var agent sync.WaitGroup
	agent.Go(func() {
		if err := node.Run(ctx, node.Options{Root: root, Runner: stuck{func() {}}, Log: slog.New(slog.DiscardHandler)}); err != nil {
			p.t.Errorf("the agent stopped with %v", err)
		}
	})
	p.stopAgent = func() {
		cancel()
		agent.Wait()
	}
	p.t.Cleanup(p.stopAgent)
}

func TestLookingIntoANode(t *testing.T) {
	p := newPatient(t, Options{})
	owner, contributor, viewer := p.member("olivia", "owner"), p.member("carl", "contributor"), p.member("vera", "viewer")

	viewer.does("node list", `demo-master-0 +master +.*it has not joined yet`)
	viewer.does("node logs demo-master-0", `^2020\S+ old\n2099\S+ key \[secret\] \n$`)
	viewer.does("node logs DEMO-master-0 --unit kubelet --since 1h", `^2099\S+ key \[secret\] \n$`)
	viewer.cannot("node logs demo-master-0 --unit kublet", `no service "kublet"(?s).*did you mean kubelet`)
	viewer.cannot("node logs demo-master-0 --unit=--root", `not the name of a service`)
	viewer.cannot("node logs demo-master-0 --unit kube-scheduler", `has not started yet`)
	viewer.cannot("node logs demo-master-9", `there is no node "demo-master-9"; did you mean "demo-master-0"`)

	contributor.cannot("node shell demo-master-0 -- id", `does not have the permission "console"`)
	owner.does("node shell demo-master-0 -- cat "+p.journal, `key \Q`+p.secret)
	owner.run("node shell demo-master-0 -- sh -c echo\t'hunter2,\tin\tpart'\t>&2;exit\t42", "^hunter2,\tin\tpart\n$", 42)
	owner.does("node shell demo-master-0 -- wc -l", `^3\n$`) // the person's input has three lines
	owner.cannot("node shell demo-master-0 -- nonsense", `cannot run the command(?s).*sh -c`)

	log := p.admin.does("audit list -o json", "")
	for _, want := range []string{`"getNodeLogs"`, `node demo-master-0, unit kubelet`, `node demo-master-0, program sh, open for`} {
		if !strings.Contains(log, want) {
			t.Errorf("got the audit log %s, want %s in it", log, want)
		}
	}
	if strings.Contains(log, "hunter2") || !strings.Contains(log, "exit code 42") {
		t.Errorf("got the audit log %s, want a command's exit code but not its arguments", log)
	}

	p.checkBundles(t, viewer)
	p.checkRevocation(t)
}

func (p *patient) checkBundles(t *testing.T, viewer *person) {
	files := saveBundle(t, viewer, `Not in the bundle: workloads.json: .*not up yet`)
	for name, want := range map[string]string{
		"cluster.json": `"conditions"`, "tasks.json": "CREATE_CLUSTER", "nodes.json": "demo-master-0", "history.json": "started",
		"nodes/demo-master-0/journal.log": "key [secret]", "nodes/demo-master-0/system.txt": "==> uname -a <==",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s: got %q, want %q in it", name, files[name], want)
		}
	}
	for name, content := range files {
		if strings.Contains(content, p.secret) || strings.Contains(content, "userData") {
			t.Errorf("%s: got %s, want no secret", name, content)
		}
	}

	p.admin.does("user create otto", "")
	p.admin.does("access grant otto operator system", "")
	operator := p.person(t)
	operator.does("target login -u otto", "")
	operator.cannot("node logs "+p.nodeID, `does not have the permission "connect"`)
	if files := saveBundle(t, operator, `Not in the bundle: nodes: .*"connect"`); files["cluster.json"] == "" || files["nodes/demo-master-0/journal.log"] != "" {
		t.Errorf("got %v for an operator, want the cluster without its logs", files)
	}
}

// saveBundle returns the files of a support bundle by their paths in its folder.
func saveBundle(t *testing.T, as *person, output string) map[string]string {
	path := filepath.Join(t.TempDir(), "bundle")
	as.does("cluster support-bundle demo -t acme -p web --file "+path, output)
	file, err := os.Open(path)
	check(t, err)
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	check(t, err)
	files := map[string]string{}
	for archive := tar.NewReader(unpacked); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		check(t, err)
		content, err := io.ReadAll(archive)
		check(t, err)
		_, name, _ := strings.Cut(header.Name, "/")
		files[name] = string(content)
	}
}

func (p *patient) checkRevocation(t *testing.T) {
	log, err := p.clientOf(t, "vera").Nodes.Logs(t.Context(), p.clusterID, "demo-master-0", types.NodeLogQuery{Unit: "kubelet", Follow: true})
	check(t, err)
	defer log.Close()
	journal, err := os.OpenFile(p.journal, os.O_APPEND|os.O_WRONLY, 0)
	check(t, err)
	_, err = journal.WriteString("news\n")
	check(t, errors.Join(err, journal.Close()))
	lines := bufio.NewScanner(log)
	for lines.Scan() && lines.Text() != "news" {
	}
	check(t, lines.Err())
	p.admin.does("-n access revoke vera viewer project/web", "")
	if lines.Scan() || lines.Err() == nil {
		t.Errorf("got %q, %v; want the log to break off", lines.Text(), lines.Err())
	}
}

func TestCallFromAnotherReplica(t *testing.T) {
	etcd, _ := startEtcd(t)
	shared := Options{EtcdEndpoints: []string{etcd}, SealKey: filepath.Join(t.TempDir(), "seal.key")}
	p := newPatient(t, shared)
	shared.Advertise = []string{"127.0.0.1"}
	other := startWith(t, p.fleet, shared).person(t) // the node's link ends at the first replica
	other.does("target login --token-file "+filepath.Join(p.dir, "admin.token"), "")
	other.does("node shell "+p.nodeID+" -- echo hello", "^hello\n$")
}
