package kubernetes

import "github.com/pleiad/pleiad/internal/kind"

// Workers do not join with bootstrap tokens, because the holder of one can get the certificate of
// any node. A worker gets a certificate in its own name instead, which its kubelet renews at once
// with a key of its own. Kubernetes approves such a request only for the name of the requester.

// maxJoining limits the number of workers' certificates among the cluster's secrets.
const maxJoining = 100

// hasJoined reports whether a worker has joined, even if it now denies it. Its plan is the
// record: it loses the credentials after the join, and a node cannot change its plan.
func (n *node) hasJoined() bool {
	joined := n.Told(stepJoined)
	return joined != nil && (!n.ToldTo(stepCredentials) || n.Node.Report.Done(*joined))
}

// joining returns the workers that are joining, and those that are next.
func (s *nodeSet) joining() (workers nodeList) {
	for _, n := range s.kube.withRole(RoleWorker) {
		if !n.hasJoined() && (n.ToldTo(stepKubelet) || len(workers) < maxJoining) {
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
