package kubernetes

import (
	"fmt"
	"net/netip"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of the steps that decisions depend on.
const (
	stepFiles        = "files"         // every node: write certificates and configuration
	stepInit         = "init"          // founder: run kubeadm init
	stepElect        = "elect"         // founder: enable leader election
	stepKubeletFiles = "configuration" // other nodes: configure the kubelet
	stepKubelet      = "kubelet"       // other nodes: start the kubelet
	stepEtcd         = "etcd"          // control plane: join etcd
	stepAPI          = "api"           // control plane: wait for the node's API server
	stepCredentials  = "credentials"   // worker: write its first certificate
	stepJoined       = "joined"        // worker: wait until its node is registered
	stepSystem       = "addons"        // founder: install the network, kube-proxy and DNS
	stepReady        = "ready"         // every node: wait until it is Ready in Kubernetes
	stepDNS          = "dns"           // every node: wait until the cluster's DNS works there
)

// Paths on a node. They are kubeadm's, so that its other commands work there.
const (
	pkiDir           = "/etc/kubernetes/pki"
	adminConf        = "/etc/kubernetes/admin.conf"
	kubeletConf      = "/etc/kubernetes/kubelet.conf"
	initConfigFile   = "/etc/kubernetes/kubeadm.conf"
	joinConfigFile   = "/etc/kubernetes/kubeadm-join.conf"
	networkConfFile  = "/etc/cni/net.d/10-flannel.conflist"
	kubeletConfig    = "/var/lib/kubelet/config.yaml"
	kubeletFlags     = "/var/lib/kubelet/kubeadm-flags.env"
	kubeletFirstCert = "/var/lib/kubelet/pki/kubelet-client-first.pem"
	kubeletCert      = "/var/lib/kubelet/pki/kubelet-client-current.pem"
)

// apiServiceName is the name that nodes look up to check the cluster's DNS.
const apiServiceName = "kubernetes.default.svc." + clusterDomain + "."

// Logs that are sent with a failure.
var (
	kubeletUnits = []string{"kubelet.service", "containerd.service"}
	podLogs      = []string{"/var/log/pods/kube-system_*/*/*.log"}
)

// initStep creates the control plane on the founder.
func initStep() plan.Step {
	return plan.Step{ID: stepInit, Title: "Initialise the control plane",
		Command: &plan.Command{
			// The output is shown when the step fails, so it must not contain the token.
			Argv:           []string{"kubeadm", "init", "--config", initConfigFile, "--skip-token-print"},
			TimeoutSeconds: 300,
		},
		LogUnits: kubeletUnits, LogFiles: podLogs}
}

// electStep enables leader election on a founder that started alone.
func electStep() plan.Step {
	return plan.Step{ID: stepElect, Title: "Enable leader election in the control plane",
		Command: &plan.Command{Argv: []string{"sh", "-c",
			"kubeadm init phase control-plane all --config \"$1\" && kubeadm init phase upload-config kubeadm --config \"$1\"", "sh", initConfigFile}}}
}

// uploadStep sets the cluster's configuration to the version in this node's image, because
// kubeadm uses that configuration on nodes that join. The unusual path of the kubeconfig
// prevents kubeadm from recognising its own admin.conf, for which it would use this node's
// API server, which is not running yet.
func uploadStep() plan.Step {
	return plan.Step{ID: "upload", Title: "Change the version in the cluster's configuration",
		Command: &plan.Command{Argv: []string{"kubeadm", "init", "phase", "upload-config", "kubeadm",
			"--kubeconfig", "/etc/kubernetes/./admin.conf", "--config", initConfigFile}},
		LogUnits: kubeletUnits}
}

// prunePodsStep deletes the etcd pods of former members. kubeadm treats every node with such a
// pod as a member and would wait minutes for its answer. Kubernetes itself deletes the pods
// later.
func prunePodsStep(members []string) plan.Step {
	return plan.Step{ID: "past", Title: "Delete the etcd pods of former members",
		Command: &plan.Command{Argv: append([]string{"sh", "-c", prunePodsScript, "sh"}, members...), Env: []string{"KUBECONFIG=" + adminConf}}}
}

const prunePodsScript = `set -e
for pod in $(kubectl get pods --namespace kube-system --selector component=etcd --output name); do
  for member; do
    [ "$pod" != "pod/etcd-$member" ] || continue 2
  done
  kubectl delete --namespace kube-system "$pod" --force --grace-period 0 --ignore-not-found
done`

// etcdStep makes the node a member of etcd. kubeadm adds it as a learner and promotes it
// when it is up to date. The step can be repeated at any point.
func etcdStep() plan.Step {
	return plan.Step{ID: stepEtcd, Title: "Join etcd",
		Command:  &plan.Command{Argv: []string{"kubeadm", "join", "phase", "etcd-join", "--config", joinConfigFile}, TimeoutSeconds: 240},
		LogUnits: kubeletUnits, LogFiles: podLogs}
}

// manifestsStep starts the node's control plane, which uses the etcd on the same node.
func manifestsStep() plan.Step {
	return plan.Step{ID: "control-plane", Title: "Start the control plane",
		Command:  &plan.Command{Argv: []string{"kubeadm", "init", "phase", "control-plane", "all", "--config", initConfigFile}},
		LogUnits: kubeletUnits}
}

// apiStep waits until the node's own API server is ready.
func apiStep(address netip.Addr) plan.Step {
	return plan.Step{ID: stepAPI, Title: "Wait for the node's API server",
		Probe: &plan.Probe{
			HTTP:           &plan.HTTPProbe{URL: endpointURL(address) + "/readyz", CAFile: pkiDir + "/ca.crt"},
			TimeoutSeconds: 180,
		},
		LogUnits: kubeletUnits, LogFiles: podLogs}
}

// markStep adds the labels and taints of a control plane node.
func markStep() plan.Step {
	return plan.Step{ID: "mark", Title: "Mark the node as control plane",
		Command: &plan.Command{Argv: []string{"kubeadm", "init", "phase", "mark-control-plane", "--config", initConfigFile}}}
}

func applyCommand(manifests []byte) *plan.Command {
	return &plan.Command{
		Argv: []string{"kubectl", "--kubeconfig", adminConf, "apply", "--server-side", "--force-conflicts",
			"--field-manager", "pleiad", "--validate=false", "--filename", "-"},
		Stdin: manifests,
	}
}

// kubeletSteps configure and start the kubelet of a node that joins. A running kubelet keeps its
// configuration, which it reads only when it starts.
func kubeletSteps(config []byte, n *node, registration string) []plan.Step {
	flags := fmt.Sprintf("--hostname-override=%s --node-ip=%s", n.Spec.Name, n.Address()) + registration
	return []plan.Step{
		n.Once(plan.Step{ID: stepKubeletFiles, Title: "Configure the kubelet", Files: []plan.File{
			{Path: kubeletConfig, Mode: "0600", Content: config},
			{Path: kubeletFlags, Mode: "0644", Content: fmt.Appendf(nil, "KUBELET_KUBEADM_ARGS=\"%s\"\n", flags)},
		}}),
		startKubelet(),
	}
}

func startKubelet() plan.Step {
	return plan.Step{ID: stepKubelet, Title: "Start the kubelet",
		Service:  &plan.Service{Unit: "kubelet.service", State: "started", Enable: true},
		LogUnits: kubeletUnits}
}

func startContainerd() plan.Step {
	return plan.Step{ID: "containerd", Title: "Start the container runtime",
		Service:  &plan.Service{Unit: "containerd.service", State: "started", Enable: true},
		LogUnits: []string{"containerd.service"}}
}

// verify returns the steps that prove that a node works: it is Ready, and it resolves a
// name, which requires kube-proxy, the pod network and DNS.
func verify(v kind.View, node string) []plan.Step {
	return []plan.Step{
		{ID: stepReady, Title: "Wait for the node to be Ready",
			Probe: &plan.Probe{
				Exec: []string{"kubectl", "--kubeconfig", kubeletConf, "--cache-dir", "/run/kubectl",
					"wait", "--for=condition=Ready", "--timeout=25s", "node/" + node},
				IntervalMillis: 500, TimeoutSeconds: 180,
			},
			LogUnits: kubeletUnits, LogFiles: podLogs},
		dnsStep(v.Cluster),
	}
}

func dnsStep(c *model.Cluster) plan.Step {
	return plan.Step{ID: stepDNS, Title: "Resolve a name through the cluster's DNS",
		Probe: &plan.Probe{
			DNS: &plan.DNSProbe{
				Server: netip.AddrPortFrom(serviceAddress(c, dnsServiceIndex), 53).String(),
				Name:   apiServiceName,
			},
			TimeoutSeconds: 120,
		},
		LogUnits: kubeletUnits, LogFiles: podLogs}
}
