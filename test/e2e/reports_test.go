package e2e

import (
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var reports = flag.Bool("reports", false, "run TestReports")

// TestReports replays mishaps from public bug reports about the three schedulers.
func TestReports(t *testing.T) {
	if !*reports {
		t.Skip("run it with `make test-reports`")
	}
	b := newBox(t)
	for name, test := range map[string]func(*testing.T, *box){
		"kubernetes": replayInKubernetes, "nomad": replayInNomad, "swarm": replayInSwarm, "first token": raceForFirstToken,
		"returned vote": shrinkAfterPromotions,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, b)
		})
	}
}

func replayInKubernetes(t *testing.T, b *box) {
	const worker = "demo-worker-0"
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "none", "-c", "1", "-v", "small")
	system := func(line string) { b.kube(t, "demo", strings.Fields("-n kube-system "+line)...) }
	awaitCondition(t, b, "demo", noticeWithin, "SystemReady", "True", "")

	system("delete serviceaccounts coredns flannel kube-proxy")
	awaitReturn(t, b, "demo", "the token of Pod/kube-system/")
	b.awaitHealthy(t, "demo", 2)

	for _, c := range []struct{ script, proof string }{
		{"ip link delete flannel.1", "ip route show dev flannel.1"},   // flannel-io/flannel#869
		{"rm /run/flannel/subnet.env", "cat /run/flannel/subnet.env"}, // kubernetes/kubernetes#70202
		{"ip link delete cni0", "ip link show master cni0"},           // flannel-io/flannel#1013
		{leakAddresses, "test -e " + leases + "/*.254 || echo free"},  // kubernetes/kubernetes#39557
		{"nft flush ruleset", "nft list table inet pleiad"},           // flannel-io/flannel#1834
	} {
		onNode(t, b, "demo", worker, c.script)
		eventually(t, c.proof+" prints something", 2*time.Minute, func() (bool, string) {
			return onNode(t, b, "demo", worker, c.proof+" 2>/dev/null || true") != "", "it prints nothing"
		})
		b.awaitHealthy(t, "demo", 2)
	}

	// rancher/rancher#27901
	const service = `{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "kube-dns"}, "spec": {"ports": [{"port": 53}]}}`
	must(b.tryKube(t, "demo", service, "replace", "--force", "-n", "kube-system", "-f", "-"))
	awaitCondition(t, b, "demo", noticeWithin, "DNSReady", "False", "a user has replaced")
	system("delete service kube-dns")
	b.awaitHealthy(t, "demo", 2)

	deleteDeadAPIService(t, b)

	system("label namespace kube-system pod-security.kubernetes.io/enforce=restricted") // kubernetes/kubernetes#70952
	b.run(t, 5*time.Minute, "cluster", "resize", "demo", "2")
	runLookup(t, b, "demo", "demo-worker-1")

	// containerd/containerd#10848
	onNode(t, b, "demo", "demo-worker-1", "systemctl stop containerd; rm -rf /var/lib/containerd || true; systemctl start containerd")
	awaitCondition(t, b, "demo", noticeWithin, "NodesReady", "False", "images have been deleted")
	b.run(t, 10*time.Minute, "node", "replace", "demo-worker-1", "--force")

	refuseOlderGatewayAPI(t, b)
	b.run(t, 5*time.Minute, "cluster", "delete", "demo")
}

const (
	leases        = "/var/lib/cni/networks/cbr0"
	leakAddresses = `. /run/flannel/subnet.env
for i in $(seq 2 254); do
  lease=` + leases + `/${FLANNEL_SUBNET%.*}.$i
  [ -e "$lease" ] || { printf 'gone\r\neth0' >"$lease" && touch -d -1hour "$lease"; }
done`
)

// deleteDeadAPIService replays kubernetes/kubernetes#75788, and follows the advice.
func deleteDeadAPIService(t *testing.T, b *box) {
	const dead = `{"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": "v1.shop.example"},
	  "spec": {"group": "shop.example", "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 100,
	    "insecureSkipTLSVerify": true, "service": {"namespace": "default", "name": "gone"}}}`
	must(b.tryKube(t, "demo", dead, "create", "-f", "-"))
	b.kube(t, "demo", "create", "namespace", "shop")
	b.kube(t, "demo", "delete", "namespace", "shop", "--wait=false")

	awaitCondition(t, b, "demo", 2*time.Minute+noticeWithin, "ConfigurationSound", "False", "v1.shop.example")
	b.kube(t, "demo", "get", "namespace", "shop")

	advice := model.ConditionOf(get[model.Cluster](t, b, "cluster", "show", "demo").Conditions, "ConfigurationSound").Action
	b.kube(t, "demo", strings.Fields(strings.Split(advice, "'")[1])[1:]...)
	b.awaitHealthy(t, "demo", 2)
	eventually(t, "the namespace is gone", 5*time.Minute, func() (bool, string) {
		left := b.kube(t, "demo", "get", "namespace", "shop", "--ignore-not-found")
		return left == "", left
	})
}

// refuseOlderGatewayAPI checks that users who search the manual for the refusal find it.
func refuseOlderGatewayAPI(t *testing.T, b *box) {
	const policy = "safe-upgrades"
	b.run(t, 5*time.Minute, "cluster", "add-on", "enable", "demo", "load-balancer", "ingress")
	refusal, _ := b.tryKube(t, "demo", "", "annotate", "--overwrite", "crd/gateways.gateway.networking.k8s.io", "gateway.networking.k8s.io/bundle-version=v1.4.0")
	if manual := string(must(os.ReadFile("../../docs/use/add-ons.md"))); !strings.Contains(refusal, policy) || !strings.Contains(manual, policy) {
		t.Errorf("got %q, want a refusal by %s, which the manual explains", refusal, policy)
	}
}

// named changes a setting, and undoes it with the command that Pleiad advises. subject replaces its placeholder.
func named(change, says, subject string) func(*testing.T, database) {
	const condition = "ConfigurationSound"
	return func(t *testing.T, d database) {
		d.expect(t, "succeeded", change+" && echo succeeded")
		awaitCondition(t, d.b, d.name, noticeWithin, condition, "False", says)
		advice := model.ConditionOf(get[model.Cluster](t, d.b, "cluster", "show", d.name).Conditions, condition).Action
		command := strings.NewReplacer("ID", subject, "NODE", subject).Replace(strings.Split(advice, "'")[1])
		d.expect(t, "succeeded", command+" && echo succeeded")
	}
}

func replayInNomad(t *testing.T, b *box) {
	const client = "$(nomad node status -quiet)"
	goThrough(t, b, "jobs", "nomad", map[string]int{"server": 1, "client": 1}, []mishap{
		{"paused scheduler", named("nomad operator scheduler set-config -pause-eval-broker=true", "paused", "")}, // hashicorp/nomad#15858
		{"ineligible client", named("nomad node eligibility -disable "+client, "no client is eligible", client)}, // hashicorp/nomad#8899
		{"pruned images", func(t *testing.T, d database) { // hashicorp/nomad#26452
			onNode(t, b, d.name, "jobs-client-0", `docker system prune --all --force
docker rmi --force $(docker images --quiet) || true; docker image inspect pleiad.local/pause:1`)
		}},
		{"flushed firewall", func(t *testing.T, d database) {
			server := b.node(t, d.name, "jobs-server-0")
			d.on(t, server, "nft flush ruleset")
			d.awaitOn(t, server, "nft list table inet pleiad-ports")
		}},
		{"rotated keys", func(t *testing.T, d database) { // hashicorp/consul#719, hashicorp/nomad#19367
			d.expect(t, "succeeded", `set -e; keyring='nomad operator gossip keyring'
old=$($keyring list | tail -n 1) new=$($keyring generate)
$keyring install $new; $keyring use $new; $keyring remove $old; nomad operator root keyring rotate -full; echo succeeded`)
			growAndBackUp(t, d)
		}},
	})
}

// raceForFirstToken asks all nodes of a new Nomad cluster for its management token.
func raceForFirstToken(t *testing.T, b *box) {
	k := newKindTrial(t, b, "../../kinds/nomad")
	k.upload(t)
	k.createCluster(t, k.name, "--no-wait")
	neighbour := &http.Client{Timeout: time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	ctx, cancel := context.WithCancel(t.Context())
	var askers sync.WaitGroup
	stop := func() { cancel(); askers.Wait(); neighbour.CloseIdleConnections() }
	defer stop()
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", k.name) {
		request := must(http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("https://%s:4646/v1/acl/bootstrap", v.Networks[0].IPAddress), nil))
		askers.Go(func() {
			for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
				if answer, err := neighbour.Do(request); err == nil {
					if hasToken(answer) {
						t.Errorf("got a management token from %s, want a refusal", v.Name)
					}
				}
			}
		})
	}
	b.awaitHealthy(t, k.name, 2)
	stop()
	k.delete(t)
}

// hasToken reads the body, because a client that is stopping answers any request with an empty success.
func hasToken(answer *http.Response) bool {
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return strings.Contains(string(body), "SecretID")
}

// shrinkAfterPromotions removes Nomad servers that have a vote when they are told to leave, as after
// a promotion by autopilot. Their Nomad stops without telling the others. Their Consul leaves by itself.
func shrinkAfterPromotions(t *testing.T, b *box) {
	d := database{newKindTrial(t, b, "../../kinds/nomad")}
	d.name, d.counts = "votes", map[string]int{"server": 3, "client": 1}
	d.shape = d.counts
	d.uploadChanged(t, "v1.6.3", func(files map[string]string) {
		files["kind.yaml"] = strings.Replace(files["kind.yaml"], "demote: scripts/demote.sh", `demote: "true"`, 1)
		files["scripts/leave.sh"] = strings.Replace(files["scripts/leave.sh"], "systemctl daemon-reload",
			"sed -i s/SIGINT/SIGKILL/ /run/systemd/system/nomad-*.d/leave.conf; systemctl daemon-reload", 1)
	})
	d.createCluster(t, d.name)
	d.resize(t, "server", 1)
	b.awaitHealthy(t, d.name, 2)
	d.delete(t)
}

// expireSwarmCertificate gives a swarm a CA whose key it knows, and the manager a certificate that has expired.
const expireSwarmCertificate = `cd /root; own=/var/lib/docker/swarm/certificates/swarm-node
openssl ecparam -name prime256v1 -genkey -noout -out ca.key
openssl req -x509 -key ca.key -subj /CN=swarm-ca -days 3650 -out ca.crt
docker swarm ca --rotate --quiet --ca-cert ca.crt --ca-key ca.key
systemctl stop docker
grep -v -e : -e '^$' $own.key >own.key
openssl x509 -x509toreq -in $own.crt -key own.key -out own.csr
echo 'subjectAltName=DNS:swarm-manager,DNS:swarm-ca' | openssl x509 -req -in own.csr -extfile /dev/stdin -CA ca.crt -CAkey ca.key -days 0 -out $own.crt
systemctl start docker`

func replayInSwarm(t *testing.T, b *box) {
	const worker = "crew-worker-0"
	goThrough(t, b, "crew", "swarm", map[string]int{"manager": 1, "worker": 1}, []mishap{
		{"no ingress", named("echo y | docker network rm ingress", "ingress network", "")}, // moby/moby#33420
		{"all drained", named("docker node update --availability drain "+worker, "no node takes tasks", worker)},
		{"promoted worker", named("docker node promote "+worker, "was promoted", "")}, // moby/moby#34384
		{"damaged tasks.db", func(t *testing.T, d database) { // moby/moby#34827
			onNode(t, b, d.name, worker, "systemctl stop docker; shred /var/lib/docker/swarm/worker/tasks.db; systemctl start docker")
			d.awaitSymptom(t, worker)
		}},
		{"empty state.json", func(t *testing.T, d database) { // moby/moby#38004
			onNode(t, b, d.name, "crew-manager-0", "systemctl stop docker; : >/var/lib/docker/swarm/state.json; systemctl start docker")
		}},
		{"expired certificate", func(t *testing.T, d database) { // moby/moby#42660
			d.repeat(t, "2 nodes", "echo $(docker node ls --quiet | wc -l) nodes") // a former entry would hold up the rotation
			onNode(t, b, d.name, "crew-manager-0", expireSwarmCertificate)
			d.awaitSymptom(t, "its swarm does not start")
			b.run(t, 10*time.Minute, "cluster", "recover", d.name, "--from", "crew-manager-0")
		}},
		{"promoted worker is lost", func(t *testing.T, d database) {
			d.resize(t, "manager", 3)
			d.expect(t, "promoted", "docker node promote "+worker)
			awaitCondition(t, b, d.name, noticeWithin, "ConfigurationSound", "False", "was promoted")
			b.destroy(t, b.node(t, d.name, worker))
		}},
	})
}
