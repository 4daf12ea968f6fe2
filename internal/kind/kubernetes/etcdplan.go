package kubernetes

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of the steps of etcd nodes that decisions depend on.
const (
	stepFound   = "found"   // configure an initial member
	stepAdd     = "add"     // add a later member to etcd
	stepServe   = "serve"   // start etcd
	stepServing = "serving" // wait until etcd works
	stepUsers   = "users"   // keeper: create the users
	stepDrop    = "drop"    // keeper: delete the data of deleted clusters
	stepUnused  = "unused"  // surplus member: wait until no API server uses it
	stepServers = "servers" // control plane: configure the API server's etcd servers
)

// etcdctlTimeout is the time limit of a script that runs etcdctl, in seconds.
const etcdctlTimeout = 240

// Paths on an etcd node.
const (
	etcdDir   = "/etc/etcd"
	etcdEnv   = etcdDir + "/etcd.env"
	memberEnv = etcdDir + "/member.env"
)

const etcdUnit = `[Unit]
Description=etcd
After=network.target
StartLimitIntervalSec=0

[Service]
EnvironmentFile=` + etcdEnv + `
EnvironmentFile=-` + memberEnv + `
ExecStart=/usr/bin/etcd
Restart=always
RestartSec=1

[Install]
WantedBy=multi-user.target
`

const (
	serveScript = `set -e
systemctl daemon-reload
systemctl enable --quiet etcd.service
systemctl restart etcd.service`

	// addScript takes the name of the node, its peer URL, and the file to write the initial
	// cluster to.
	addScript = `set -e
members=$(etcdctl member list)
if ! echo "$members" | awk -F ', ' -v url="$2" '$4 == url { found = 1 } END { exit !found }'; then
  etcdctl member add "$1" --learner --peer-urls "$2" >/dev/null
  members=$(etcdctl member list)
fi
all=$(echo "$members" | awk -F ', ' -v url="$2" -v name="$1" '{ printf "%s%s=%s", sep, ($4 == url ? name : $3), $4; sep = "," }')
printf 'ETCD_INITIAL_CLUSTER=%s\nETCD_INITIAL_CLUSTER_STATE=existing\n' "$all" >"$3"`

	// promoteScript waits until the learner has been promoted.
	promoteScript = `set -e
while members=$(etcdctl member list); do
  id=$(echo "$members" | awk -F ', ' -v url="$1" '$4 == url && $6 == "true" { print $1 }')
  [ -n "$id" ] || exit 0
  etcdctl member promote "$id" >/dev/null || sleep 1
done
exit 1`

	// usersScript takes the ids of the clusters that use etcd.
	usersScript = `set -e
has() { echo "$1" | grep -qxF "$2"; }
users=$(etcdctl user list)
roles=$(etcdctl role list)
for id in root "$@"; do
  has "$users" "$id" || etcdctl user add "$id" --no-password
  has "$roles" "$id" || etcdctl role add "$id"
  [ "$id" = root ] || etcdctl role grant-permission "$id" readwrite --prefix=true "/clusters/$id/"
  etcdctl user grant-role "$id" "$id"
done
etcdctl auth enable`

	// dropScript takes the ids of deleted clusters. It removes nothing else, because a
	// restored store may not know all clusters.
	dropScript = `set -e
users=$(etcdctl user list)
roles=$(etcdctl role list)
for id; do
  etcdctl del --prefix "/clusters/$id/" >/dev/null
  if echo "$roles" | grep -qxF "$id"; then etcdctl role delete "$id"; fi
  if echo "$users" | grep -qxF "$id"; then etcdctl user delete "$id"; fi
done`

	// unusedScript waits until no API server is connected. It takes the addresses of etcd
	// nodes, whose connections do not count.
	unusedScript = `for i in $(seq 50); do
  connections=$(ss -Hnt state established '( sport = :2379 )') || exit 1
  left=$(echo "$connections" | awk 'NF { sub(/:[0-9]+$/, "", $4); print $4 }' | sort -u)
  for own; do left=$(echo "$left" | grep -vxF "$own"); done
  [ -n "$left" ] || exit 0
  sleep 2
done
echo "API servers still use this member, from:" $left >&2
exit 1`
)

// observeUnhealthy is the observation that lists the etcd nodes that do not answer.
const observeUnhealthy = "etcd-unhealthy"

// unhealthyScript takes a comma-separated list of URLs, followed by pairs of a name and a URL.
const unhealthyScript = `healthy=$(etcdctl --endpoints "$1" --command-timeout 3s endpoint health 2>/dev/null)
shift
while [ $# -gt 0 ]; do
  case $healthy in *"$2 is healthy"*) ;; *) echo "$1" ;; esac
  shift 2
done`

// etcdPlanner sets the plans of a cluster's own etcd nodes.
type etcdPlanner struct{ etcdCluster }

func (p etcdPlanner) setPlans() {
	g := p.Service
	next, leaving := g.NextToJoin(), p.Leaving(g)
	// Without a quorum no node stays the keeper, so each must check itself.
	mostSilent := 2*g.Nodes.Count(func(n *node) bool { return n.Up && !n.Health.Responsive() }) >= g.Nodes.Count(lifecycle.IsMember)
	for _, n := range g.Nodes {
		steps := []plan.Step{{ID: stepFiles, Title: "Write certificates and etcd's unit", Files: p.files(n)}}
		steps = append(steps, p.startSteps(n, n == next)...)
		var observe []plan.Observation
		if n == g.Leader {
			steps = append(steps, p.keeperSteps(leaving)...)
		}
		if n == g.Leader || n.Up && mostSilent {
			observe = p.healthObservation()
		}
		if slices.Contains(leaving, n) {
			steps = append(steps, unusedStep(g.Nodes))
		}
		n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: steps, Observe: observe})
	}
}

// startSteps returns the steps that make the node a member, or nil while it waits for its turn.
func (p etcdPlanner) startSteps(n *node, mayJoin bool) []plan.Step {
	switch inUse := etcdInUse(p.View); {
	case n.ToldTo(stepFound) || !n.ToldTo(stepAdd) && !inUse:
		found := p.foundStep(n)
		if inUse { // it stays an initial member
			found = n.Once(found)
		}
		serve := serveStep(found)
		return []plan.Step{found, serve, servingStep(n.Address(), serve.Hash())}
	case mayJoin || n.ToldTo(stepAdd):
		environment := environmentStep("environment", n, "", n.Node.VM.ID)
		serve := serveStep(environment)
		return []plan.Step{environment, n.Once(p.addStep(n)), serve, n.Once(p.promoteStep(n)), servingStep(n.Address(), serve.Hash())}
	default:
		return nil
	}
}

// keeperSteps returns the steps that manage the users and remove the leaving member, if any.
func (p etcdPlanner) keeperSteps(leaving nodeList) []plan.Step {
	keeper := p.Service.Leader
	steps := []plan.Step{p.usersStep(keeper)}
	if gone := p.View.Cluster.FormerUsers; len(gone) > 0 {
		steps = append(steps, etcdctl(stepDrop, "Delete the etcd data of deleted clusters", loopbackURL, nil, dropScript, gone...))
	}
	for _, n := range leaving {
		if n.Health.Gone() || n.Health.LongSilent() || n.Node.Report.Done(unusedStep(p.Service.Nodes)) {
			remove := etcdctl(lifecycle.RemoveMember.Step(n.Spec.Name), "Remove "+n.Spec.Name+" from etcd", clientURL(keeper.Address()),
				[]string{"PLEIAD_VM=" + n.Node.VM.ID}, memberScript, peerURL(n.Address()))
			steps = append(steps, nodestate.InLane(nodestate.LaneMembership, remove)...)
		}
	}
	return steps
}

// files returns the files of an etcd node.
func (p etcdPlanner) files(n *node) []plan.File {
	secret, bundle := p.View.Secret, p.View.Keyring().Bundle
	files := []plan.File{
		{Path: "/etc/systemd/system/etcd.service", Mode: "0644", Content: []byte(etcdUnit)},
		{Path: etcdDir + "/ca.crt", Mode: "0644", Content: bundle(secretEtcdCA)},
		{Path: etcdDir + "/peer-ca.crt", Mode: "0644", Content: bundle(secretEtcdPeerCA)},
	}
	for _, pair := range []struct {
		name   string
		secret kind.Secret
	}{
		{"server", secret(nodeSecret(ofEtcdServer, n.Spec.Name, n.Address()))},
		{"peer", secret(nodeSecret(ofEtcdPeer, n.Spec.Name, n.Address()))},
		{"admin", secret(secretEtcdAdmin)},
	} {
		files = append(files,
			plan.File{Path: etcdDir + "/" + pair.name + ".crt", Mode: "0644", Content: pair.secret.Certificate},
			plan.File{Path: etcdDir + "/" + pair.name + ".key", Mode: "0600", Content: pair.secret.Key})
	}
	return files
}

// foundStep configures an initial member. If the initial members change before anything has
// been written, they form a new etcd. Its data directory is named after the members, so
// that old data is not used.
func (p etcdPlanner) foundStep(n *node) plan.Step {
	var all []string
	for _, o := range p.Service.Wanted {
		if o.Address().IsValid() {
			all = append(all, o.Spec.Name+"="+peerURL(o.Address()))
		}
	}
	initial := strings.Join(all, ",")
	sum := sha256.Sum256([]byte(initial))
	token := p.View.Cluster.ID + "-" + hex.EncodeToString(sum[:4])
	return environmentStep(stepFound, n,
		"ETCD_INITIAL_CLUSTER="+initial+"\nETCD_INITIAL_CLUSTER_STATE=new\nETCD_INITIAL_CLUSTER_TOKEN="+token+"\n", token)
}

func (p etcdPlanner) addStep(n *node) plan.Step {
	return etcdctl(stepAdd, "Join etcd", otherURLs(n, p.Service.Nodes), nil, addScript, n.Spec.Name, peerURL(n.Address()), memberEnv)
}

func (p etcdPlanner) promoteStep(n *node) plan.Step {
	return etcdctl("promote", "Wait until the new member is up to date", otherURLs(n, p.Service.Nodes), nil, promoteScript, peerURL(n.Address()))
}

// healthObservation makes the keeper check all working members.
func (p etcdPlanner) healthObservation() []plan.Observation {
	var urls, pairs []string
	for _, n := range p.Service.Nodes {
		if n.Up {
			urls = append(urls, clientURL(n.Address()))
			pairs = append(pairs, n.Spec.Name, clientURL(n.Address()))
		}
	}
	// Observations have no environment variables.
	argv := []string{"env", "ETCDCTL_CACERT=" + etcdDir + "/ca.crt", "ETCDCTL_CERT=" + etcdDir + "/admin.crt",
		"ETCDCTL_KEY=" + etcdDir + "/admin.key", "sh", "-c", unhealthyScript, "sh", strings.Join(urls, ",")}
	return []plan.Observation{{ID: observeUnhealthy, IntervalSeconds: 20, Argv: append(argv, pairs...)}}
}

// environmentStep writes etcd's configuration. Etcd removes old revisions itself, because
// users have no permission to do so.
func environmentStep(id string, n *node, initial, data string) plan.Step {
	a := n.Address()
	return plan.Step{ID: id, Title: "Configure etcd", Files: []plan.File{{Path: etcdEnv, Mode: "0644", Content: fmt.Appendf(nil,
		`ETCD_NAME=%[1]s
ETCD_DATA_DIR=/var/lib/etcd/%[2]s
ETCD_LISTEN_CLIENT_URLS=https://127.0.0.1:2379,%[3]s
ETCD_ADVERTISE_CLIENT_URLS=%[3]s
ETCD_LISTEN_PEER_URLS=%[4]s
ETCD_INITIAL_ADVERTISE_PEER_URLS=%[4]s
ETCD_CLIENT_CERT_AUTH=true
ETCD_TRUSTED_CA_FILE=%[5]s/ca.crt
ETCD_CERT_FILE=%[5]s/server.crt
ETCD_KEY_FILE=%[5]s/server.key
ETCD_PEER_CLIENT_CERT_AUTH=true
ETCD_PEER_TRUSTED_CA_FILE=%[5]s/peer-ca.crt
ETCD_PEER_CERT_FILE=%[5]s/peer.crt
ETCD_PEER_KEY_FILE=%[5]s/peer.key
ETCD_AUTO_COMPACTION_MODE=periodic
ETCD_AUTO_COMPACTION_RETENTION=5m
ETCD_QUOTA_BACKEND_BYTES=8589934592
%[6]s`, n.Spec.Name, data, clientURL(a), peerURL(a), etcdDir, initial)}}}
}

// etcdctl returns a step that runs a script with the permissions of etcd's administrator.
func etcdctl(id, title, endpoints string, env []string, script string, args ...string) plan.Step {
	return plan.Step{ID: id, Title: title, LogUnits: []string{"etcd.service"}, Command: &plan.Command{
		Argv: append([]string{"sh", "-c", script, "sh"}, args...), TimeoutSeconds: etcdctlTimeout,
		Env: append(env, "ETCDCTL_ENDPOINTS="+endpoints, "ETCDCTL_CACERT="+etcdDir+"/ca.crt",
			"ETCDCTL_CERT="+etcdDir+"/admin.crt", "ETCDCTL_KEY="+etcdDir+"/admin.key"),
	}}
}

// otherURLs returns the URLs of the working members other than n.
func otherURLs(n *node, nodes nodeList) string {
	var urls []string
	for _, o := range nodes {
		if o != n && o.Up {
			urls = append(urls, clientURL(o.Address()))
		}
	}
	return strings.Join(urls, ",")
}

// serveStep starts etcd, and restarts it when the configuration changes.
func serveStep(configuration plan.Step) plan.Step {
	return plan.Step{ID: stepServe, Title: "Start etcd", LogUnits: []string{"etcd.service"}, Command: &plan.Command{
		Argv: []string{"sh", "-c", serveScript}, Env: []string{"CONFIGURATION=" + configuration.Hash()}}}
}

// servingStep waits until the node's etcd, started with the present configuration, belongs
// to a cluster with a quorum.
func servingStep(a netip.Addr, started string) plan.Step {
	return plan.Step{ID: stepServing, Title: "Wait until etcd serves", LogUnits: []string{"etcd.service"}, Probe: &plan.Probe{
		HTTP: &plan.HTTPProbe{URL: clientURL(a) + "/readyz?started=" + started, CAFile: etcdDir + "/ca.crt",
			CertFile: etcdDir + "/admin.crt", KeyFile: etcdDir + "/admin.key"},
	}}
}

// loopbackURL is the URL of the etcd on the same node.
const loopbackURL = "https://127.0.0.1:2379"

func unusedStep(nodes nodeList) plan.Step {
	addresses := []string{"127.0.0.1"}
	for _, n := range nodes {
		addresses = append(addresses, n.Address().String())
	}
	return plan.Step{ID: stepUnused, Title: "Wait until no API server uses this member", Command: &plan.Command{
		Argv: append([]string{"sh", "-c", unusedScript, "sh"}, addresses...), TimeoutSeconds: removalTimeout}}
}
