package declared

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Values of secretSpec.Type.
const (
	secretCA         = "ca" // also the name of the CA that every cluster has
	secretSigningKey = "signing-key"
	secretPassword   = "password"
	secretUUID       = "uuid"
	secretKey        = "key"
)

// The files of a certificate, on nodes and for users.
const (
	caFile          = "ca.pem"
	certificateFile = "cert.pem"
	keyFile         = "key.pem"
)

func (s secretSpec) request(name string) kind.Request {
	switch s.Type {
	case secretCA:
		return kind.Request{Name: name, CA: &kind.CARequest{CommonName: cmp.Or(s.CommonName, name)}}
	case secretSigningKey:
		return kind.Request{Name: name, KeyPair: true}
	case secretPassword:
		return kind.Request{Name: name, Token: strings.Repeat("x", 32)}
	default:
		return kind.Request{Name: name, Token: strings.Repeat("x", 50)} // 256 bits
	}
}

// value returns what templates get of an issued secret, and whether that must be kept private.
func (s secretSpec) value(issued kind.Secret) (value string, private bool) {
	switch s.Type {
	case secretCA:
		return string(issued.Certificate), false
	case secretSigningKey:
		return string(issued.PublicKey), false
	case secretUUID:
		return uuid(issued.Token), true
	case secretKey:
		return base64.StdEncoding.EncodeToString([]byte(digest(issued.Token))), true
	default:
		return issued.Token, true
	}
}

// requests returns the requests for the secrets of the cluster, and for those that older nodes need.
func (c *cluster) requests() []kind.Request {
	nodes, declared := c.All.Where(hasAddress), map[string]secretSpec{}
	for _, n := range nodes {
		if k := c.roleOf(n).kind; k != c.kind {
			maps.Copy(declared, k.spec.Secrets)
		}
	}
	maps.Copy(declared, c.kind.spec.Secrets)
	var all []kind.Request
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		all = append(all, declared[name].request(name))
	}
	for _, n := range nodes {
		r := c.roleOf(n)
		for i, spec := range r.Certificates {
			names, addresses := append([]string{n.Spec.Name, "localhost"}, spec.Names...), []netip.Addr{n.Address()}
			if r.Group == model.GroupControlPlane || r.kind.spec.Endpoint.ReadPort != 0 {
				names, addresses = withHost(c.View.Cluster.EndpointHost, names, append(addresses, c.endpoint))
			}
			all = append(all, kind.Request{Name: certificateName(c.View.Cluster, n, i), Certificate: &kind.CertificateRequest{
				Issuer: cmp.Or(spec.Issuer, secretCA), CommonName: n.Spec.Name, DNSNames: names,
				IPs: append(addresses, netip.AddrFrom4([4]byte{127, 0, 0, 1})), Server: true, Client: true, Lasting: spec.Lasting,
			}})
		}
	}
	return c.View.Keyring().Requests(all, keyOf)
}

// withHost adds the user's own endpoint, if there is one, to the names or the addresses of a certificate.
func withHost(host string, names []string, addresses []netip.Addr) ([]string, []netip.Addr) {
	if a, err := netip.ParseAddr(host); err == nil {
		return names, append(addresses, a)
	}
	if host != "" {
		names = append(names, host)
	}

	return names, addresses
}

// certificateName returns the name of one of a node's certificates. It contains the address and the
// user's own endpoint, so that a node gets a new certificate when either changes.
func certificateName(cl *model.Cluster, n *node, index int) string {
	name := n.Spec.Role + "/" + n.Spec.Name + "/" + n.Address().String()
	if cl.EndpointHost != "" {
		name += "/" + cl.EndpointHost
	}
	if index > 0 {
		name += fmt.Sprint("/", index)
	}
	return name
}

func (c *cluster) certificateFiles(n *node) (files []plan.File) {
	for i, spec := range c.roleOf(n).Certificates {
		own, issuers := c.View.Secret(certificateName(c.View.Cluster, n, i)), c.View.Keyring().Bundle(cmp.Or(spec.Issuer, secretCA))
		files = append(files,
			plan.File{Path: spec.Dir + "/" + caFile, Mode: "0644", Owner: spec.Owner, Content: issuers},
			plan.File{Path: spec.Dir + "/" + certificateFile, Mode: "0644", Owner: spec.Owner, Content: own.Certificate},
			plan.File{Path: spec.Dir + "/" + keyFile, Mode: "0600", Owner: spec.Owner, Content: own.Key})
	}
	return files
}
