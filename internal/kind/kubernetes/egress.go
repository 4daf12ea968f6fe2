package kubernetes

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// containerd must restart to use new certificates or another proxy. Its pods keep running, so up to
// a fifth of the nodes may restart it at the same time. Workers come first, so that a wrong setting
// affects few nodes. Control plane nodes restart it one after the other.

// rollOut adds the settings for outbound access to the plans of the nodes, and returns the
// condition about them, if there is one.
func rollOut(c *lifecycle.Cluster) []model.Condition {
	var nodes []*nodestate.State
	var control nodeList
	for _, n := range c.All {
		if len(n.Plan.Steps) == 0 || n.Planned(floating.StepRelease) {
			continue
		}
		if n.Spec.Role == RoleWorker {
			nodes = append(nodes, &n.State)
		} else {
			control = append(control, n)
		}
	}
	for _, n := range control {
		nodes = append(nodes, &n.State)
	}
	mayRestart := func(s *nodestate.State) bool {
		n := control.First(func(n *node) bool { return &n.State == s })
		return n == nil || control.MayRestartRuntime(n) && c.Budget.Take(n, lifecycle.EgressClaim)
	}
	runtime := egress.Runtime{Unit: "containerd.service", Local: []string{".svc", "." + clusterDomain}, MaxRestarts: max(1, len(nodes)/5), RegistryFiles: registryFiles}
	return egress.RollOut(*c.View, runtime, nodes, mayRestart)
}

// registryFiles give containerd the accounts. Neither hosts.toml nor the kubelet can hold a password for a mirror,
// so this uses registry.configs, which containerd plans to remove in 2.7. Images import only the folder in /run.
func registryFiles(accounts []model.Account) []plan.File {
	const (
		path   = "/etc/containerd/passwords.toml"
		dropIn = "[Service]\nExecStartPre=install -D --mode 0600 " + path + " /run/pleiad-node/containerd/passwords.toml\n"
	)
	config := []byte("version = 3\n")
	for _, a := range accounts {
		config = fmt.Appendf(config, "[plugins.\"io.containerd.cri.v1.images\".registry.configs.%q.auth]\nauth = %q\n", a.APIHost(), a.Encoded())
	}
	return []plan.File{
		{Path: path, Mode: "0600", Content: config},
		{Path: "/etc/systemd/system/containerd.service.d/60-pleiad-passwords.conf", Mode: "0644", Content: []byte(dropIn)},
	}
}

// mirrorsMark is the first line of files written by Pleiad. Changing it would leave old
// files behind.
const mirrorsMark = "# Written by Pleiad: the registry mirrors that are set for the deployment or the cluster."

// mirrorsScript takes the mark, followed by pairs of a registry and its hosts.toml, which
// containerd reads for each pull. It does not touch files without the mark.
const mirrorsScript = `set -e
mark=$1
shift
cd /etc/containerd/certs.d
for has in */hosts.toml; do
  ! grep -qsF "$mark" "$has" || rm -f "$has"
done
while [ $# -gt 0 ]; do
  mkdir -p "$1"
  printf '%s\n%s' "$mark" "$2" >"$1/hosts.toml.new"
  mv "$1/hosts.toml.new" "$1/hosts.toml"
  shift 2
done`

// runtimeSteps start the container runtime, and configure registry mirrors if there are or
// were any.
func runtimeSteps(v kind.View, n *nodestate.State) []plan.Step {
	if len(v.Egress.RegistryMirrors) == 0 && !n.ToldTo(egress.StepMirrors) {
		return []plan.Step{startContainerd()}
	}
	argv := []string{"sh", "-c", mirrorsScript, "sh", mirrorsMark}
	for _, r := range v.Egress.RegistryMirrors {
		argv = append(argv, r.Registry, hostsFile(r.Endpoints))
	}
	return []plan.Step{
		{ID: egress.StepMirrors, Title: "Configure the container runtime's registry mirrors", Command: &plan.Command{Argv: argv}},
		startContainerd(),
	}
}

// hostsFile returns containerd's hosts.toml. Validated endpoints need no quoting.
func hostsFile(endpoints []string) string {
	var b strings.Builder
	for _, e := range endpoints {
		fmt.Fprintf(&b, "\n[host.\"%s\"]\n  capabilities = [\"pull\", \"resolve\"]\n", e)
		if u, err := url.Parse(e); err == nil && u.Path != "" {
			b.WriteString("  override_path = true\n") // do not append /v2 to the path
		}
	}
	return b.String()
}
