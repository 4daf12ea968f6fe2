package kubernetes

import (
	_ "embed"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// For each stage of a rotation, dedicated etcd nodes restart first, then the control plane, and then the kubelets,
// which so fetch their pods' tokens from API servers that all have the same key. At last the leader brings
// the objects in the cluster up to date.

var (
	//go:embed scripts/rekey-control-plane.sh
	rekeyControlPlaneScript string
	//go:embed scripts/rekey-kubelet.sh
	rekeyKubeletScript string
	//go:embed scripts/rekey-objects.sh
	rekeyObjectsScript string
)

const (
	stepRekey        = "rekey"
	stepRekeyed      = "rekeyed"
	stepRekeyKubelet = "rekey-kubelet"
	stepRestoredKeys = "restored-keys"

	earlierVariable = "EARLIER"
	// podKeysVariable makes the kubelet replace a static pod when its keys change.
	podKeysVariable = "PLEIAD_KEYS"
	// signerFile has the CA in use. The controller manager refuses to sign with ca.crt, which has two during a rotation.
	signerFile = pkiDir + "/signer.crt"

	restartTimeout, rewriteTimeout = 420, 3600 // seconds
)

// rekeyer adds the steps of rotations to finished plans.
type rekeyer struct{ *situation }

func (r rekeyer) keys() model.KeyStates { return r.View.Cluster.Keys }

func (r rekeyer) extendPlans(d *kind.Decision) {
	r.renewRestored()
	if len(r.keys()) == 0 {
		return
	}

	k := lifecycle.NewRekeying(r.Cluster)
	k.Run(r.etcdRound())
	k.Run(r.controlPlaneRound())
	k.Run(r.kubeletRound())

	if leader := r.Control.Leader; leader != nil && leader.Planned(stepInstall) && !hasEnded(leader, stepInstall) {
		k.Await("waiting until the add-ons have their certificates")
	}
	if work := r.objectWork(); len(work) > 0 {
		k.Conclude(r.objectsStep("rekey-objects", "Bring Secrets, tokens and system pods to the keys", work))
	}
	k.Report(d)
}

// hasEnded reports whether a node has done a step, or is failing at it.
func hasEnded(n *node, id string) bool {
	result := n.Node.Report.Result(id)
	return n.Done(id) || result != nil && result.Error != ""
}

func (r rekeyer) etcdRound() lifecycle.Round {
	version := r.keys().Version(keyEtcdCA)
	return lifecycle.Round{
		Nodes: r.Service.Wanted, Version: version, Steps: []string{stepRekey, stepRekeyed}, Interrupts: true,
		Started: func(n *node) bool { return n.ToldTo(stepServe) },
		Work: func(n *node) []plan.Step {
			restart := &plan.Command{Argv: []string{"systemctl", "restart", "etcd.service"}}
			serves := servingStep(n.Address(), shortHash(version))
			serves.ID = stepRekeyed
			return []plan.Step{{ID: stepRekey, Title: "Restart etcd with its keys", Command: restart, LogUnits: serves.LogUnits}, serves}
		},
	}
}

func (r rekeyer) controlPlaneRound() lifecycle.Round {
	env := []string{
		"CONFIGURATION=" + initConfigFile, "ETCD_KEYS=" + r.keys().Version(keyEtcdCA), "HAS_PEERS=" + strconv.FormatBool(len(r.Control.Nodes) > 1),
	}
	return lifecycle.Round{
		Nodes: r.Control.Wanted, Version: r.keys().Version(), Steps: []string{stepRekey}, Started: mayHaveStarted, Interrupts: true,
		Work: func(*node) []plan.Step {
			return []plan.Step{{
				ID: stepRekey, Title: "Restart the control plane with its keys", LogUnits: kubeletUnits, LogFiles: podLogs,
				Command: &plan.Command{Argv: shell(rekeyControlPlaneScript), Env: env, TimeoutSeconds: restartTimeout},
			}}
		},
	}
}

func (r rekeyer) kubeletRound() lifecycle.Round {
	round := lifecycle.Round{
		Nodes: r.InCharge(r.Control, r.Wanted), Version: r.keys().Version(keyCA), Steps: []string{stepRekeyKubelet},
		Started: mayHaveStarted,
	}
	if signer := r.keys().Of(keyServiceAccounts).InUse(); signer > 1 { // a kubelet keeps tokens for up to a day
		round.Version += " tokens:" + strconv.Itoa(signer)
	}

	renewing := r.renewing(round)
	round.Prepared = func(n *node) bool { return !r.renewsCertificates() || slices.Contains(renewing, n) }
	round.Work = func(n *node) []plan.Step {
		argv := shell(rekeyKubeletScript, n.Spec.Name, kubeletFirstCert, kubeletCert)
		restart := &plan.Command{Argv: argv, TimeoutSeconds: remedyTimeout}
		if r.renewsCertificates() {
			issued := r.View.Secret(kubeletSecret(n).Name)
			restart.Stdin = slices.Concat(issued.Certificate, issued.Key)
		}
		return []plan.Step{{ID: stepRekeyKubelet, Title: "Restart the kubelet with its keys", Command: restart, LogUnits: kubeletUnits}}
	}
	return round
}

func (r rekeyer) renewsCertificates() bool {
	ca := r.keys().Of(keyCA)
	return ca.Stage == model.KeyUsed && !ca.Reached
}

// renewing returns the next nodes whose kubelets get certificates of the new CA.
func (r rekeyer) renewing(round lifecycle.Round) nodeList {
	if !r.renewsCertificates() {
		return nil
	}

	due := round.Nodes.Where(func(n *node) bool { return lifecycle.HasAddress(n) && n.Health.Responsive() && round.Behind(n) })
	return due[:min(len(due), maxJoining)]
}

// objectWork returns the arguments of rekeyObjectsScript for the present stages.
func (r rekeyer) objectWork() (work []string) {
	if ca := r.keys().Of(keyCA); ca.Open() {
		work = append(work, "publish", "ca-"+string(ca.Stage))
	}
	if r.keys().Of(keySecrets).Stage == model.KeyUsed {
		work = append(work, "secrets")
	}
	if tokens := r.keys().Of(keyServiceAccounts); tokens.Stage == model.KeyDropped && !tokens.Reached {
		work = append(work, "tokens")
	}
	return work
}

func (r rekeyer) objectsStep(id, title string, work []string) plan.Step {
	var certified []string
	for _, a := range r.View.Cluster.AddOns {
		if offered := r.View.Image.AddOn(a.Name); offered != nil && len(offered.Certificates) > 0 {
			certified = append(certified, a.Name)
		}
	}

	env := []string{asAdmin, "CA=" + r.keys().Version(keyCA), "CERTIFIED=" + strings.Join(certified, ",")}
	command := &plan.Command{Argv: shell(rekeyObjectsScript, work...), Env: env, TimeoutSeconds: rewriteTimeout}
	return plan.Step{ID: id, Title: title, Command: command}
}

// renewRestored frees the objects in a restored backup from the keys that the cluster had then.
func (r rekeyer) renewRestored() {
	var work []string
	earlier := r.View.Keyring().EarlierNames()
	if len(earlier) > 0 {
		work = append(work, "secrets")
	}
	if r.View.Cluster.Restore != nil && r.keys().Has(keyServiceAccounts) {
		work = append(work, "tokens")
	}

	leader := r.Control.Leader
	if len(work) == 0 || !r.Control.Up() || !leader.Planned(stepReady) {
		return
	}

	step := r.objectsStep(stepRestoredKeys, "Bring the backup's Secrets and tokens to the present keys", work)
	step = nodestate.WithVariable(step, earlierVariable, shortHash(earlier))
	leader.Append("", leader.Patient(step, "")) // a webhook can refuse it until its pods run
}

// trustStep gives a worker the present CAs, or is empty. Its other files never change.
func trustStep(v *kind.View, n *node) []plan.Step {
	if !v.Cluster.Keys.Has(keyCA) {
		return nil
	}

	files := []plan.File{caFile(v), kubeletKubeconfig(v, n, v.Addresses[kind.EndpointAddress])}
	return []plan.Step{{ID: "trust", Title: "Write the cluster's CAs", Files: files}}
}

func caFile(v *kind.View) plan.File {
	return plan.File{Path: pkiDir + "/ca.crt", Mode: "0644", Content: v.Keyring().Bundle(secretCA)}
}

// signerStep points a running controller manager to signerFile, or is empty. It cannot wait for the node's turn,
// because that program would not start again with two CAs.
func signerStep(c *model.Cluster) []plan.Step {
	if !c.Keys.Has(keyCA) {
		return nil
	}

	const script = `[ ! -e "$1" ] || grep -qF "$2" "$1" || kubeadm init phase control-plane controller-manager --config "$3"`
	argv := shell(script, "/etc/kubernetes/manifests/kube-controller-manager.yaml", signerFile, initConfigFile)
	return []plan.Step{{ID: "signer", Title: "Tell the controller manager which CA signs", Command: &plan.Command{Argv: argv}}}
}

// addKeys makes kubeadm's configuration name the stages of the keys.
func (c *clusterConfiguration) addKeys(keys model.KeyStates) {
	if len(keys) == 0 {
		return
	}

	env := []argument{{podKeysVariable, keys.Version()}}
	c.APIServer.ExtraEnvs, c.ControllerManager.ExtraEnvs, c.Scheduler.ExtraEnvs = env, env, env
	if keys.Has(keyCA) {
		c.ControllerManager.ExtraArgs = append(c.ControllerManager.ExtraArgs, argument{"cluster-signing-cert-file", signerFile})
	}
}
