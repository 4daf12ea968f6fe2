package swarm

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/netip"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// Names of secrets. The name of a manager's certificate also contains the node's name.
const (
	secretCA  = "ca"
	ofManager = "manager"
)

// requests returns the requests for the secrets of the cluster.
func requests(managers nodeList, endpoint netip.Addr) []kind.Request {
	all := []kind.Request{
		{Name: secretCA, CA: &kind.CARequest{CommonName: "docker"}},
	}
	for _, n := range managers {
		all = append(all, kind.Request{Name: certificateOf(n), Certificate: &kind.CertificateRequest{
			Issuer: secretCA, CommonName: n.Spec.Name, DNSNames: []string{n.Spec.Name, "localhost"},
			IPs:    []netip.Addr{n.Address(), endpoint, netip.AddrFrom4([4]byte{127, 0, 0, 1})},
			Server: true, Client: true, // the node uses it to check itself
			Lasting: true, // the Engine reads it only when it starts
		}})
	}
	return all
}

// certificateOf returns the name of a manager's certificate. It contains the address, so
// that a node gets a new certificate when its address changes.
func certificateOf(n *node) string {
	return ofManager + "/" + n.Spec.Name + "/" + n.Address().String()
}

// Ids of the steps that decisions depend on.
const (
	stepInit   = "init"   // founder: create the swarm
	stepJoin   = "join"   // other nodes: join the swarm
	stepServe  = "serve"  // manager: wait until it answers and has a quorum
	stepTokens = "tokens" // leader: read the join tokens
	stepRotate = "rotate" // leader: rotate the join tokens
	stepNodes  = "nodes"  // leader: wait until all nodes are Ready
	stepLeave  = "leave"  // surplus node: leave the swarm
)

const (
	tlsDir       = "/etc/docker/tls"
	daemonConfig = "/etc/docker/daemon.json"
)

const engineUnit = "docker.service"

var engineUnits = []string{engineUnit, "containerd.service"}

// The scripts can be repeated at any point.
const (
	// initScript takes the node's address, the range for overlay networks, their prefix
	// length, and the node's availability. It must not print the token. If the Engine does
	// not report the swarm's state, it does nothing.
	initScript = `set -e
state=$(docker info --format '{{.Swarm.LocalNodeState}}')
case $state in
  active) exit 0 ;;
  error) docker swarm leave --force ;;
esac
docker swarm init --advertise-addr "$1" --listen-addr "$1" --data-path-addr "$1" \
  --default-addr-pool "$2" --default-addr-pool-mask-length "$3" --availability "$4" >/dev/null`

	// joinScript reads the join request from standard input, because docker itself would
	// need the token as an argument.
	joinScript = `set -e
state() { docker info --format '{{.Swarm.LocalNodeState}}'; }
was=$(state)
case $was in
  active) exit 0 ;;
  error) docker swarm leave --force >/dev/null ;;
esac
[ "$was" = pending ] || curl --silent --show-error --fail-with-body --max-time 60 --unix-socket /run/docker.sock \
  --header 'Content-Type: application/json' --data @- http://docker/swarm/join
for i in $(seq 60); do
  [ "$(state)" != active ] || exit 0
  sleep 1
done
docker info --format '{{.Swarm.Error}}' >&2
exit 1`

	// tokensScript prints either both tokens or none, because the output of a failed step is shown.
	tokensScript = `set -e
manager=$(docker swarm join-token --quiet manager)
worker=$(docker swarm join-token --quiet worker)
printf '%s\n' "$manager" "$worker"`
	rotateScript = `for role in manager worker; do docker swarm join-token --quiet --rotate "$role" >/dev/null || exit 1; done`

	// nodesScript takes the names of all nodes, and succeeds when all are Ready.
	nodesScript = `list=$(docker node ls --format '{{.Hostname}} {{.Status}}') || exit 1
for n; do
  echo "$list" | grep -qxF "$n Ready" || { echo "$n is not Ready" >&2; exit 1; }
done`

	// idsScript is the start of the scripts that take the name of a node. There may be no node with
	// this name, or additional ones that have left. Failing to ask the swarm is an error.
	idsScript = `set -e
look() { list=$(docker node ls --format '{{.ID}} {{.Hostname}} {{.Status}}'); }
ids() { echo "$list" | awk -v name="$1" -v status="$2" '$2 == name && $3 ~ status { print $1 }'; }
look
`
	// drainScript takes the number of seconds to wait. It ignores the tasks of nodes that
	// are down, because these tasks run elsewhere.
	drainScript = idsScript + `for id in $(ids "$1" .); do docker node update --availability drain "$id" >/dev/null; done
for id in $(ids "$1" Ready); do
  left=
  for i in $(seq "$2"); do
    tasks=$(docker node ps "$id" --format '{{.CurrentState}} {{.Name}}')
    left=$(echo "$tasks" | awk '$1 == "Running" || $1 == "Starting" { print $NF }')
    [ -n "$left" ] || break
    sleep 1
  done
  [ -z "$left" ] || { echo "still running:" $left >&2; exit 1; }
done`
	demoteScript = idsScript + `for id in $(ids "$1" .); do docker node demote "$id" >/dev/null; done`
	removeScript = idsScript + `for id in $(ids "$1" .); do docker node rm --force "$id" >/dev/null; done`
	// returnScript takes an availability and the number of seconds to wait. A node that
	// left and joined again appears twice until the swarm notices that it had left.
	returnScript = idsScript + `for i in $(seq "$3"); do
  if [ -n "$(ids "$1" Ready)" ]; then
    for id in $(ids "$1" Down); do docker node rm --force "$id" >/dev/null; done
    look
    [ "$(ids "$1" . | wc -l)" -gt 1 ] || break
  fi
  sleep 1
  look
done
for id in $(ids "$1" .); do docker node update --availability "$2" "$id" >/dev/null; done`

	// leaveScript waits until a manager has been demoted. A node that joined after it was
	// demoted is a manager again and must be demoted once more. One that is locked
	// cannot learn that it was demoted, and one whose Engine has stopped has nothing to leave.
	leaveScript = `swarm() { docker info --format "{{.Swarm.$1}}"; }
systemctl is-active --quiet docker.service || exit 0
[ "$(swarm LocalNodeState)" != locked ] || exec docker swarm leave --force
for i in $(seq 60); do
  docker swarm leave >/dev/null 2>&1
  [ "$(swarm LocalNodeState)" != inactive ] || exit 0
  [ "$(swarm ControlAvailable)" != true ] || docker node demote "$(swarm NodeID)" >/dev/null 2>&1
  sleep 1
done
docker swarm leave`
)

// drainSeconds is the time that one attempt to drain a node waits.
const drainSeconds = 60

func script(id, title, text string, args ...string) plan.Step {
	return plan.Step{ID: id, Title: title, LogUnits: engineUnits, Command: &plan.Command{
		Argv: append([]string{"sh", "-c", text, "sh"}, args...), TimeoutSeconds: 2 * drainSeconds}}
}

// daemon is the Engine's configuration file (docs.docker.com/reference/cli/dockerd).
type daemon struct {
	Hosts     []string          `json:"hosts"`
	TLSVerify bool              `json:"tlsverify,omitempty"`
	TLSCACert string            `json:"tlscacert,omitempty"`
	TLSCert   string            `json:"tlscert,omitempty"`
	TLSKey    string            `json:"tlskey,omitempty"`
	Mirrors   []string          `json:"registry-mirrors,omitempty"`
	LogDriver string            `json:"log-driver"`
	LogOpts   map[string]string `json:"log-opts"`
}

// engineSteps configure and start a node's Engine.
func (p *planner) engineSteps(n *node) []plan.Step {
	config := daemon{
		Hosts:     []string{"unix:///run/docker.sock"},
		Mirrors:   mirrors(p.View.Egress),
		LogDriver: "json-file", LogOpts: map[string]string{"max-size": "10m", "max-file": "3"},
	}
	var files []plan.File
	if n.Spec.Role == RoleManager {
		config.Hosts = append(config.Hosts, fmt.Sprintf("tcp://0.0.0.0:%d", apiPort))
		config.TLSVerify = true
		config.TLSCACert, config.TLSCert, config.TLSKey = tlsDir+"/ca.pem", tlsDir+"/cert.pem", tlsDir+"/key.pem"
		own := p.View.Secrets[certificateOf(n)]
		files = append(files,
			plan.File{Path: config.TLSCACert, Mode: "0644", Content: p.View.Secrets[secretCA].Certificate},
			plan.File{Path: config.TLSCert, Mode: "0644", Content: own.Certificate},
			plan.File{Path: config.TLSKey, Mode: "0600", Content: own.Key})
	}
	files = append(files, plan.File{Path: daemonConfig, Mode: "0644", Content: mustJSON(config)})
	steps := []plan.Step{
		{ID: "files", Title: "Write certificates and configuration", Files: files},
		{ID: "docker", Title: "Start the Docker Engine", LogUnits: engineUnits,
			Service: &plan.Service{Unit: engineUnit, State: "started", Enable: true}},
	}
	if len(config.Mirrors) > 0 || n.ToldTo(egress.StepMirrors) {
		steps = append(steps, mirrorsStep(config.Mirrors))
	}
	return steps
}

func (p *planner) initStep(n *node) plan.Step {
	return script(stepInit, "Create the swarm", initScript, n.Address().String(),
		p.View.Cluster.PodCIDR, fmt.Sprint(networkBits), availability(p.View.Cluster, n))
}

// availability returns "active" if the swarm may place tasks on the node from the start,
// otherwise "drain".
func availability(c *model.Cluster, n *node) string {
	if n.Spec.Role == RoleManager && !c.Converged {
		return "drain"
	}
	return "active"
}

// joinRequest is the body of Docker's POST /swarm/join.
type joinRequest struct {
	ListenAddr, AdvertiseAddr, DataPathAddr string
	RemoteAddrs                             []string
	JoinToken                               string
	Availability                            string
}

func (p *planner) joinStep(n *node, token string, remotes []string) plan.Step {
	a := n.Address().String()
	return plan.Step{ID: stepJoin, Title: "Join the swarm", LogUnits: engineUnits, Command: &plan.Command{
		Argv: []string{"sh", "-c", joinScript}, TimeoutSeconds: 2 * drainSeconds,
		Stdin: mustJSON(joinRequest{ListenAddr: a, AdvertiseAddr: a, DataPathAddr: a, RemoteAddrs: remotes,
			JoinToken: token, Availability: availability(p.View.Cluster, n)})}}
}

// serveStep waits until a manager works: it returns the list of nodes only to clients with
// a certificate, and only if it has a quorum.
func serveStep(n *node) plan.Step {
	return plan.Step{ID: stepServe, Title: "Wait until the manager serves", LogUnits: engineUnits, Probe: &plan.Probe{
		HTTP: &plan.HTTPProbe{URL: "https://" + netip.AddrPortFrom(n.Address(), apiPort).String() + "/nodes",
			CAFile: tlsDir + "/ca.pem", CertFile: tlsDir + "/cert.pem", KeyFile: tlsDir + "/key.pem"},
		TimeoutSeconds: 120}}
}

// tokenStep returns the leader's step for the join tokens: it reads them while a node has
// to join, and rotates them when all have joined. The step contains a hash of the nodes, so
// it runs again for new ones.
func (p *planner) tokenStep() plan.Step {
	sum := sha256.New()
	for _, n := range p.Wanted {
		if n.Node != nil {
			fmt.Fprintln(sum, n.Node.VM.ID)
		}
	}
	step := script(stepTokens, "Read the join tokens", tokensScript)
	step.Command.Report = true
	if p.Wanted.Every(lifecycle.IsMember) && !p.Wanted.Any(mustRejoin) {
		step = script(stepRotate, "Rotate the join tokens", rotateScript)
	}
	step.Command.Env = []string{"NODES=" + hex.EncodeToString(sum.Sum(nil)[:8])}
	return step
}

// nodesStep waits until the swarm reports all nodes as Ready.
func (p *planner) nodesStep() plan.Step {
	argv := []string{"sh", "-c", nodesScript, "sh"}
	for _, n := range p.Wanted {
		argv = append(argv, n.Spec.Name)
	}
	return plan.Step{ID: stepNodes, Title: "Wait until all nodes are Ready", LogUnits: engineUnits,
		Probe: &plan.Probe{Exec: argv, IntervalMillis: 500, TimeoutSeconds: 120}}
}

func mustJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // cannot happen: the struct contains only strings
	}
	return b
}
