package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/model"
)

func TestCreateSendsOnlyWhatTheUserChose(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	for _, test := range []struct{ line, answers, want string }{
		{"-n cluster create -n a -k batch", "", ``},
		{"-n cluster create -n a -k batch --role server=5,cron=1 --role agent=0 --set slots=8 --set a.x=1.2,b=c --data-disk-size 30", "",
			`,"addOnValues":{"a":{"x":"1.2,b=c"}},"settings":{"slots":"8"},"roleCounts":{"agent":0,"cron":1,"server":5},"dataDiskGb":30`},
		{"-n cluster create -n a -k BATCH -s 2 --zookeeper1 10.0.0.1 --zookeeper2 10.0.0.2", "",
			`,"workerCount":2,"extendedProperties":{"zookeeper_ip1":"10.0.0.1","zookeeper_ip2":"10.0.0.2"}`},
		{"-n cluster create -n a -k batch --data-disk-limit 1TB --upgrade-window 02:00-06:00", "",
			`,"dataDiskLimitGb":1024,"upgradeWindow":"02:00-06:00"`},
		{"cluster create", "a\nbatch\n7\n\n9\n", `,"workerCount":7,"settings":{"slots":"9"}`},
		{"cluster create -k batch", "a\n\ntrue\n", ``},
	} {
		c.mustRun(test.answers, strings.Fields(test.line)...)
		got, err := json.Marshal(lastRequest[model.ClusterCreateSpec](t, server.requests))
		if want := `{"name":"a","type":"BATCH"` + test.want + "}"; err != nil || string(got) != want {
			t.Errorf("%s:\n got %s, %v\nwant %s", test.line, got, err, want)
		}
	}
}

func TestWarmPoolKeepsTheCountsOfItsType(t *testing.T) {
	spec := types.ClusterCreateSpec{RoleCounts: map[string]int{"agent": 4, "cron": 1}}
	(&clustercmd.ShapeFlags{Kind: convert.To[*types.ClusterKind](batchKind)}).PinCounts(&spec)
	if *spec.ControlPlaneCount != 3 || *spec.WorkerCount != 4 || len(spec.RoleCounts) != 1 {
		t.Errorf("got %d+%d and %v, want 3+4 and only cron", *spec.ControlPlaneCount, *spec.WorkerCount, spec.RoleCounts)
	}
}

func TestCommandsWorkWithAServerThatDescribesNoTypes(t *testing.T) {
	server := newTestServer(t)
	server.kinds.change(func(f *fakeKinds) { f.earlier = true })
	server.clusters.put(model.Cluster{Meta: meta(goneID, "swarm"), Type: model.Swarm, State: model.ClusterReady, ProjectID: projectID, Endpoint: "tcp://swarm:2376"})
	c := loggedIn(t, server)
	for _, test := range []struct {
		line, want string
		code       int
	}{
		{"cluster create -n ready -k SWARM -c 1", "Created cluster", ExitOK},
		{"cluster list", "demo", ExitOK},
		{"cluster show demo", "1 master", ExitOK},
		{"cluster pool list demo", "worker ", ExitOK},
		{"cluster kubeconfig demo", "current-context", ExitOK},
		{"cluster env demo", "KUBECONFIG", ExitOK},
		{"cluster env swarm", "tcp://swarm:2376", ExitOK},
		{"cluster docker-env swarm", "DOCKER_CERT_PATH", ExitOK},
		{"__complete cluster create --type B", "BATCH\n", ExitOK},
		{"cluster kubeconfig swarm", "no kubeconfig", ExitUsage},
		{"cluster create -n ready -k SWARM --role worker=2", "v0.5.0", ExitUsage},
		{"cluster resize demo --role worker=2", "v0.5.0", ExitUsage},
		{"kind list", "v0.5.0", ExitError},
	} {
		if stdout, stderr, code := c.run("", strings.Fields(test.line)...); code != test.code || !strings.Contains(stdout+stderr, test.want) {
			t.Errorf("%s: got exit %d, %q and %q; want exit %d and %q", test.line, code, stdout, stderr, test.code, test.want)
		}
	}
}
