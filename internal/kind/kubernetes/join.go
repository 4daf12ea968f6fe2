package kubernetes

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Workers do not join with bootstrap tokens, because the holder of one can get the certificate of
// any node. A worker gets a certificate in its own name instead, which its kubelet renews when it
// is due. Kubernetes approves such a request only for the name of the requester.

// maxJoining limits the number of workers' certificates among the cluster's secrets.
const maxJoining = 100

// hasJoined reports whether a worker has joined, even if it now denies it. Its plan is the
// record: it loses the credentials after the join, and a node cannot change its plan.
func hasJoined(n *node) bool {
	joined := n.Told(stepJoined)
	return joined != nil && (!n.ToldTo(stepCredentials) || n.Node.Report.Done(*joined))
}

// joiningWorkers returns the workers that are joining, and those that are next.
func joiningWorkers(c *lifecycle.Cluster) (workers nodeList) {
	for _, n := range c.Workers {
		if lifecycle.HasAddress(n) && !hasJoined(n) && (n.ToldTo(stepKubelet) || len(workers) < maxJoining) {
			workers = append(workers, n)
		}
	}
	return workers
}

// kubeletSecret returns the request for the first certificate of a node's kubelet.
func kubeletSecret(n *node) kind.Request {
	return kind.Request{Name: nodeSecret(ofKubelet, n.Spec.Name, n.Address()), Certificate: &kind.CertificateRequest{
		Issuer: secretCA, CommonName: "system:node:" + n.Spec.Name, Organization: []string{"system:nodes"}, Client: true,
	}}
}

// kubeletCredentials returns a kubelet's kubeconfig and its first certificate. With a bootstrap
// kubeconfig, the kubelet would be anonymous until the cluster has signed another certificate, and
// would wait seconds before it repeats the requests that were refused.
func kubeletCredentials(v *kind.View, n *node, server netip.Addr) []plan.File {
	first := v.Secret(kubeletSecret(n).Name)
	return []plan.File{
		kubeletKubeconfig(v, n, server),
		{Path: kubeletFirstCert, Mode: "0600", Content: slices.Concat(first.Certificate, first.Key)},
	}
}

func kubeletKubeconfig(v *kind.View, n *node, server netip.Addr) plan.File {
	config := newKubeconfig(v.Cluster, endpointURL(server), v.Keyring().Bundle(secretCA), kubeletSecret(n).Certificate.CommonName,
		kubeconfigAuth{Certificate: kubeletCert, Key: kubeletCert})
	return plan.File{Path: kubeletConf, Mode: "0600", Content: config.json()}
}

// linkCertificateStep creates the symbolic link that the kubelet replaces when it renews its certificate.
func linkCertificateStep() plan.Step {
	return plan.Step{ID: "certificate", Title: "Hand the kubelet its first certificate",
		Command: &plan.Command{Argv: []string{"ln", "-s", kubeletFirstCert, kubeletCert}, Creates: kubeletCert}}
}
