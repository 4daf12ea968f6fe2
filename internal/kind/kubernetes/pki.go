package kubernetes

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

// Names of secrets that all nodes share.
const (
	secretCA                = "ca"
	secretEtcdCA            = "etcd-ca"
	secretEtcdPeerCA        = "etcd-peer-ca" // only for dedicated etcd nodes
	secretEtcdAdmin         = "etcd-admin"   // only for dedicated etcd nodes
	secretFrontProxyCA      = "front-proxy-ca"
	secretServiceAccount    = "sa"
	secretUserTokens        = "user-tokens" // only its public key leaves the controller
	secretKeyServer         = "key-server"
	secretEncryption        = "encryption"
	secretKubeletClient     = "apiserver-kubelet-client"
	secretEtcdClient        = "apiserver-etcd-client"
	secretEtcdHealthcheck   = "etcd-healthcheck-client"
	secretFrontProxyClient  = "front-proxy-client"
	secretAdmin             = "admin"
	secretSuperAdmin        = "super-admin"
	secretControllerManager = "controller-manager"
	secretScheduler         = "scheduler"
)

// secretRequests returns the requests for all secrets that can be issued now. The kubelets of renewing get new certificates.
func secretRequests(c *lifecycle.Cluster, endpoint netip.Addr, renewing nodeList) []kind.Request {
	requests := sharedSecrets(c.View.Cluster, etcdCluster{c}.clusterIDs())
	if endpoint.IsValid() {
		for _, n := range c.Control.Nodes {
			requests = append(requests, masterSecrets(c.View.Cluster, n.Spec.Name, n.Address(), endpoint)...)
		}
		due := c.Workers.Where(func(n *node) bool { return (needsCertificate(n) || slices.Contains(renewing, n)) && hasJoined(n) })
		for _, n := range slices.Concat(c.Control.Nodes, joiningWorkers(c), due) {
			requests = append(requests, kubeletSecret(n))
		}
	}
	for _, n := range c.Service.Nodes {
		requests = append(requests, memberSecrets(n.Spec.Name, n.Address(), secretEtcdPeerCA)...)
	}
	return requests
}

// sharedSecrets returns the requests for secrets that do not contain a node's address. The
// cluster that has dedicated etcd nodes also requests the secrets of all clusters that use
// them (etcdUsers, which includes itself). Subjects and usages are the same as kubeadm's
// (cmd/kubeadm/app/phases/certs and kubeconfig). kubeadm init creates the role bindings for
// the group kubeadm:cluster-admins and for the kubelet client.
func sharedSecrets(c *model.Cluster, etcdUsers []string) []kind.Request {
	client := func(name, issuer, commonName string, organization ...string) kind.Request {
		return kind.Request{Name: name, Certificate: &kind.CertificateRequest{
			Issuer: issuer, CommonName: commonName, Organization: organization, Client: true,
		}}
	}
	// Programs that have their certificate in a kubeconfig read it only once.
	lasting := func(name, commonName string) kind.Request {
		r := client(name, secretCA, commonName)
		r.Certificate.Lasting = true
		return r
	}
	etcdCA := kind.Request{Name: secretEtcdCA, CA: &kind.CARequest{CommonName: "etcd-ca"}}
	var etcd []kind.Request
	switch {
	case c.Service.Count > 0:
		etcd = append(etcd, etcdCA, kind.Request{Name: secretEtcdPeerCA, CA: &kind.CARequest{CommonName: "etcd-peer-ca"}},
			client(secretEtcdAdmin, secretEtcdCA, "root")) // etcd's name for the administrator
		for _, id := range etcdUsers {
			etcd = append(etcd, client(etcdUserSecret(id), secretEtcdCA, id))
		}
	case c.ProviderID == "":
		etcd = append(etcd, etcdCA,
			client(secretEtcdClient, secretEtcdCA, "kube-apiserver-etcd-client"),
			client(secretEtcdHealthcheck, secretEtcdCA, "kube-etcd-healthcheck-client"))
	}
	return append([]kind.Request{
		{Name: secretCA, CA: &kind.CARequest{CommonName: "kubernetes"}},
		{Name: secretFrontProxyCA, CA: &kind.CARequest{CommonName: "front-proxy-ca"}},
		{Name: secretServiceAccount, KeyPair: true},
		{Name: secretEncryption, Token: strings.Repeat("x", 50)},
		{Name: secretUserTokens, SigningKey: true},
		{Name: secretKeyServer, Certificate: &kind.CertificateRequest{
			Issuer: secretCA, CommonName: "pleiad-keys", IPs: []netip.Addr{netip.MustParseAddr(keyServerHost)}, Server: true, Lasting: true,
		}},
		client(secretKubeletClient, secretCA, "kube-apiserver-kubelet-client"),
		client(secretFrontProxyClient, secretFrontProxyCA, "front-proxy-client"),
		client(secretAdmin, secretCA, "kubernetes-admin", "kubeadm:cluster-admins"),
		client(secretSuperAdmin, secretCA, "kubernetes-super-admin", "system:masters"),
		lasting(secretControllerManager, "system:kube-controller-manager"),
		lasting(secretScheduler, "system:kube-scheduler"),
	}, etcd...)
}

// etcdUserSecret returns the name of the certificate that a cluster uses for dedicated etcd nodes.
func etcdUserSecret(clusterID string) string { return "etcd-user/" + clusterID }

// nodeSecret returns the name of a node's secret. It contains the address, so that a node
// gets a new certificate when its address changes.
func nodeSecret(what, node string, address netip.Addr) string {
	return what + "/" + node + "/" + address.String()
}

const (
	ofAPIServer  = "apiserver"
	ofEtcdServer = "etcd-server"
	ofEtcdPeer   = "etcd-peer"
	ofKubelet    = "kubelet"
)

// memberSecrets returns the requests for the secrets of an etcd member. peerCA is the CA
// for peers; on control plane nodes it is the same as for clients.
func memberSecrets(node string, address netip.Addr, peerCA string) []kind.Request {
	loopback := []netip.Addr{address, netip.MustParseAddr("127.0.0.1"), netip.IPv6Loopback()}
	etcd := func(what, issuer string) kind.Request {
		return kind.Request{Name: nodeSecret(what, node, address), Certificate: &kind.CertificateRequest{
			Issuer: issuer, CommonName: node, DNSNames: []string{node, "localhost"}, IPs: loopback,
			// etcd uses its server certificate also as a client of itself and its peers.
			Server: true, Client: true,
		}}
	}
	return []kind.Request{etcd(ofEtcdServer, secretEtcdCA), etcd(ofEtcdPeer, peerCA)}
}

// masterSecrets returns the requests for the secrets of a control plane node.
func masterSecrets(c *model.Cluster, node string, address, endpoint netip.Addr) []kind.Request {
	requests := []kind.Request{apiServerSecret(c, node, address, endpoint)}
	if hasEtcdNodes(c) {
		return requests
	}
	return append(requests, memberSecrets(node, address, secretEtcdCA)...)
}

// apiServerSecret returns a request whose name depends on the users' names for the API, so that a change issues a new certificate.
func apiServerSecret(c *model.Cluster, node string, address, endpoint netip.Addr) kind.Request {
	r := kind.Request{Name: nodeSecret(ofAPIServer, node, address), Certificate: &kind.CertificateRequest{
		Issuer: secretCA, CommonName: "kube-apiserver",
		DNSNames: []string{node, "kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc." + clusterDomain},
		IPs:      []netip.Addr{serviceAddress(c, apiServiceIndex), address, endpoint},
		Server:   true,
	}}
	names := apiSettings(c).Names
	for _, name := range names {
		if a, err := netip.ParseAddr(name); err == nil {
			r.Certificate.IPs = append(r.Certificate.IPs, a)
		} else {
			r.Certificate.DNSNames = append(r.Certificate.DNSNames, name)
		}
	}
	if len(names) > 0 {
		r.Name += "/" + shortHash(names)
	}
	return r
}
