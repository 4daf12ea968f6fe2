// Package egress configures the outbound access of nodes (model.Egress): it adds steps that
// install certificates and set a proxy to the start of the nodes' plans, and rolls out
// changes to running nodes. The node image needs Debian's ca-certificates.
//
//   - The certificates are added to the system's trust store. The proxy is set for the
//     container runtime, by a drop-in of its systemd unit, and for shells, by a script in
//     /etc/profile.d. The agent and programs that only connect within the cluster use no
//     proxy.
//   - The container runtime reads both only when it starts. So a change restarts it, on a
//     limited number of nodes at a time. If a node fails, the roll-out stops and the other
//     nodes keep working. Nodes that are gone or lost do not stop it.
//   - Nodes that wait for their turn keep their previous steps. A node without a plan runs
//     nothing yet and gets the new settings immediately. So does a node that has not
//     finished its previous steps, because the new settings may fix its problem.
//   - If nothing was ever set, there are no steps. If all settings have been removed, the
//     steps clean up the nodes that had some.
//
// DNS and time servers require no restart, so all nodes get them at once. The same goes for registry
// mirrors, which each kind configures itself.
//
// The package is pure: it creates steps of plans. It is safe for concurrent use if each
// goroutine has its own nodes.
package egress

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of steps. StepMirrors is for kinds that configure registry mirrors.
const (
	StepFiles   = "egress-files" // write the certificates and the proxy
	StepApply   = "egress"       // install them and restart the runtime
	StepBack    = "egress-back"  // wait until the node works again
	StepDNS     = "egress-dns"   // configure the node's resolver
	StepTime    = "egress-time"  // configure its time servers
	StepMirrors = "mirrors"      // configure the runtime's registry mirrors
)

// Condition is the type of the condition that shows how many nodes have the current settings.
const Condition = "EgressCurrent"

const (
	trustDir    = "/usr/local/share/ca-certificates"
	profileFile = "/etc/profile.d/pleiad-proxy.sh"
)

// applyScript takes the runtime's unit and the certificates to keep. systemctl does not
// start a unit whose conditions are not met yet.
const applyScript = installScript + `systemctl restart "$unit"`

// refreshScript takes a list of units in place of one, and restarts those that run.
const refreshScript = installScript + `[ -z "$unit" ] || systemctl try-restart $unit`

const installScript = `set -e
unit=$1
shift
for has in ` + trustDir + `/pleiad-*.crt; do
  for keep; do
    [ "$has" != "$keep" ] || continue 2
  done
  rm -f "$has"
done
update-ca-certificates --fresh >/dev/null
systemctl daemon-reload
`

// Runtime describes the container runtime of a kind's nodes.
type Runtime struct {
	// Unit is its systemd unit, or empty if there is none.
	Unit string
	// Services are further units that need the settings. If there are any, a unit that does not run
	// is not started.
	Services []string
	// Local are the cluster's own domains, for which no proxy is used.
	Local []string
	// ReadyScript is a script that succeeds when the node works again after a restart of the
	// runtime, or has never worked. It may be empty.
	ReadyScript string
	// MaxRestarts is the number of nodes that may restart their runtime at the same time.
	MaxRestarts int
	// RegistryFiles, if set, returns the files from which the runtime reads accounts when it starts.
	RegistryFiles func([]model.Account) []plan.File
}

// RollOut adds steps to the start of the nodes' plans. Do not pass nodes
// that have no plan or are leaving. mayRestart reports whether a node that has previous settings
// may restart its runtime now. RollOut returns a condition that shows how many nodes have the
// current settings, or nothing if there were never any settings.
func RollOut(v kind.View, r Runtime, nodes []*nodestate.State, mayRestart func(*nodestate.State) bool) []model.Condition {
	wanted := newSettings(steps(v, r, nodes))
	none := v.Egress.TrustBundle == "" && v.Egress.Proxy.IsZero() && !r.needsPasswords(v)
	told, busy := make([]settings, len(nodes)), 0
	for i, n := range nodes {
		told[i] = settingsOf(n, wanted)
		if !told[i].doneBy(n) && n.Node.Report != nil && !n.Health.Gone() && !n.Health.LongSilent() {
			busy++
		}
	}
	current, total, activity, obstacle := 0, 0, "", ""
	for i, n := range nodes {
		has, gets, waits := told[i], wanted, false
		switch {
		case none && len(has.steps) == 0:
			gets = settings{}
		case has.same(wanted):
			gets = has
		case n.Node.Plan == nil || !has.doneBy(n):
		case busy < r.MaxRestarts && n.Health.Responsive() && !n.Health.Gone() && mayRestart(n):
			busy++
		default:
			gets, waits = has, true
		}
		added := slices.Concat(dnsSteps(v, n), timeSteps(v, n), gets.steps)
		if len(added) > 0 {
			p := n.Plan
			p.Steps = slices.Concat(added, p.Steps)
			n.SetPlan(p)
		}
		if len(added) == 0 && !waits && !n.Planned(StepMirrors) {
			continue
		}
		total++
		switch {
		case missingProgram(n) != "":
			obstacle = "; the image of " + n.Spec.Name + " has no " + missingProgram(n)
		case !waits && gets.doneBy(n) && doneIfPlanned(n, StepMirrors, StepDNS, StepTime):
			current++
		case activity == "" && !waits && n.Current() != nil:
			activity = "; " + n.Activity("")
		}
	}
	if total == 0 {
		return nil
	}
	c := nodestate.CountCondition(Condition, current, total, "nodes have the current certificates, proxy and mirrors")
	c.Message += activity + obstacle
	if obstacle != "" {
		c.Action = "upgrade the cluster to a new image with 'pleiad cluster change-version CLUSTER --image-id IMAGE'"
	}
	return []model.Condition{c}
}

func doneIfPlanned(n *nodestate.State, ids ...string) bool {
	return !slices.ContainsFunc(ids, func(id string) bool { return n.Planned(id) && !n.Done(id) })
}

// steps returns the steps for the current settings, which may be empty. Any change of these
// steps, even of the first one's title, restarts the container runtimes of all nodes that have them.
func steps(v kind.View, r Runtime, nodes []*nodestate.State) []plan.Step {
	var keep []string
	var files []plan.File
	for rest := []byte(v.Egress.TrustBundle); ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		sum := sha256.Sum256(block.Bytes)
		file := plan.File{Path: trustDir + "/pleiad-" + hex.EncodeToString(sum[:8]) + ".crt", Mode: "0644", Content: pem.EncodeToMemory(block)}
		keep, files = append(keep, file.Path), append(files, file)
	}
	unit, profile := proxyFiles(v, r.Local)
	units, script := strings.Fields(r.Unit), applyScript
	if r.Unit == "" || len(r.Services) > 0 {
		units, script = append(units, slices.DeleteFunc(slices.Clone(r.Services), func(s string) bool { return s == r.Unit })...), refreshScript
	}
	if r.needsPasswords(v) || slices.ContainsFunc(nodes, hadPasswords) {
		files, unit = append(files, r.passwordFiles(v)...), unit+"EnvironmentFile="+proxyPasswordFile+"\n"
	}
	for _, name := range units {
		files = append(files, plan.File{Path: "/etc/systemd/system/" + name + ".d/50-pleiad-proxy.conf", Mode: "0644", Content: []byte(unit)})
	}
	files = append(files, plan.File{Path: profileFile, Mode: "0644", Content: []byte(profile)})
	written := plan.Step{ID: StepFiles, Title: "Write the company's certificates and proxy", Files: files}
	// These steps run again when a file changes.
	version := written.Hash()
	out := []plan.Step{written, {ID: StepApply, Title: "Apply the company's certificates and proxy",
		Command: &plan.Command{
			Argv:           slices.Concat([]string{"sh", "-c", script, "sh", strings.Join(units, " ")}, keep),
			Env:            []string{"VERSION=" + version},
			TimeoutSeconds: 180,
		},
		LogUnits: units}}
	if r.ReadyScript != "" {
		out = append(out, plan.Step{ID: StepBack, Title: "Wait until the node is back",
			Probe:    &plan.Probe{Exec: []string{"sh", "-c", r.ReadyScript, "sh", version}, IntervalMillis: 500, TimeoutSeconds: 120},
			LogUnits: units})
	}
	return out
}

// proxyFiles returns a systemd drop-in and a shell script that set the proxy. Validated
// settings need no quoting.
func proxyFiles(v kind.View, local []string) (unit, profile string) {
	const head = "# Written by Pleiad: the proxy that is set for the deployment or the cluster.\n"
	unit, profile = head+"[Service]\n", head
	proxy := v.Egress.Proxy
	direct := []string{"localhost", "127.0.0.0/8", "::1"}
	if v.Cluster.EndpointHost != "" {
		direct = append(direct, model.InnerEndpoint.String())
	}
	for _, own := range append([]string{subnetOf(v), v.Cluster.PodCIDR, v.Cluster.ServiceCIDR}, v.PoolCIDRs...) {
		if own != "" {
			direct = append(direct, own)
		}
	}
	for _, set := range []struct{ name, value string }{
		{"HTTP_PROXY", proxy.HTTPProxy},
		{"HTTPS_PROXY", proxy.HTTPSProxy},
		{"NO_PROXY", strings.Join(slices.Concat(direct, local, proxy.NoProxy), ",")},
	} {
		if set.value == "" || (proxy.HTTPProxy == "" && proxy.HTTPSProxy == "") {
			continue
		}
		// Some programs read the upper-case variables, others the lower-case ones.
		for _, name := range []string{set.name, strings.ToLower(set.name)} {
			unit += fmt.Sprintf("Environment=\"%s=%s\"\n", name, set.value)
			profile += fmt.Sprintf("export %s='%s'\n", name, set.value)
		}
	}
	return unit, profile
}

func subnetOf(v kind.View) string {
	if v.Subnet == nil {
		return ""
	}
	return v.Subnet.CIDR
}

// settings are steps with their hashes. The hashes are stored because they are expensive,
// and usually the same for all nodes.
type settings struct {
	steps  []plan.Step
	hashes []string
}

func newSettings(steps []plan.Step) settings {
	s := settings{steps: steps}
	for _, st := range steps {
		s.hashes = append(s.hashes, st.Hash())
	}
	return s
}

// settingsOf returns the settings in the plan that was last sent to a node.
func settingsOf(n *nodestate.State, wanted settings) settings {
	var steps []plan.Step
	for _, id := range []string{StepFiles, StepApply, StepBack} {
		if s := n.Told(id); s != nil {
			steps = append(steps, nodestate.InLane("", *s)...)
		}
	}
	if reflect.DeepEqual(steps, wanted.steps) {
		return wanted
	}
	return newSettings(steps)
}

// same reports whether s and o have the same content, whatever their titles.
func (s settings) same(o settings) bool {
	return slices.Equal(s.hashes, o.hashes) || slices.EqualFunc(s.steps, o.steps, nodestate.SameWork)
}

// doneBy reports whether a node has completed all steps.
func (s settings) doneBy(n *nodestate.State) bool {
	for i, st := range s.steps {
		if r := n.Node.Report.Result(st.ID); r == nil || r.State != plan.StepDone || r.Hash != s.hashes[i] {
			return false
		}
	}
	return true
}
