// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Egress is the outbound access of nodes: additional certificate authorities, a proxy, registry
// mirrors, DNS and time servers. The deployment has settings for all clusters, and each cluster can
// add its own.
type Egress struct {
	// PEM certificates that nodes and their container runtime trust, in addition to those of the node image. At most 50 certificates and 65536 bytes.
	TrustBundle string `json:"trustBundle,omitempty"`
	// Proxy of the nodes and their container runtime.
	Proxy Proxy `json:"proxy,omitzero"`
	// Mirrors that are tried before the registry itself.
	RegistryMirrors []RegistryMirror `json:"registryMirrors,omitempty"`
	// DNS servers by the domain that they answer for. Each is an IP address with an optional port.
	DNSZones map[string][]string `json:"dnsZones,omitempty"`
	// Fixed IP addresses by host name.
	DNSHosts map[string][]string `json:"dnsHosts,omitempty"`
	// Domains in which nodes and containers look up short names.
	SearchDomains []string `json:"searchDomains,omitempty"`
	// Time servers of nodes that are VMs.
	NTPServers []string `json:"ntpServers,omitempty"`
}

// Proxy is an HTTP proxy. A cluster that sets only NoProxy uses no proxy, not even the
// deployment's.
type Proxy struct {
	// URL of the proxy for HTTP, without user and password.
	HTTPProxy string `json:"httpProxy,omitempty"`
	// URL of the proxy for HTTPS, without user and password.
	HTTPSProxy string `json:"httpsProxy,omitempty"`
	// Hosts, domains (.example) and networks to connect to without the proxy. The cluster's own networks are always included.
	NoProxy []string `json:"noProxy,omitempty"`
}

// RegistryMirror lists the mirrors of a container registry. They are tried before the
// registry.
type RegistryMirror struct {
	// Host and optional port, as in image names.
	Registry string `json:"registry"`
	// URLs of the mirrors, in the order to try them. Include the path if the mirror does not serve the registry API at the root.
	Endpoints []string `json:"endpoints"`
}

// EgressUpdate changes an Egress. Omitted fields stay unchanged, empty ones are cleared.
type EgressUpdate struct {
	// PEM certificates. They replace all present ones.
	TrustBundle *string `json:"trustBundle,omitempty"`
	// The proxy. An empty object removes it.
	Proxy *Proxy `json:"proxy,omitempty"`
	// Registry mirrors. They replace all present ones.
	RegistryMirrors *[]RegistryMirror `json:"registryMirrors,omitempty"`
	// DNS servers by domain. They replace all present ones.
	DNSZones *map[string][]string `json:"dnsZones,omitempty"`
	// IP addresses by host name. They replace all present ones.
	DNSHosts *map[string][]string `json:"dnsHosts,omitempty"`
	// Search domains. They replace all present ones.
	SearchDomains *[]string `json:"searchDomains,omitempty"`
	// Time servers. They replace all present ones.
	NTPServers *[]string `json:"ntpServers,omitempty"`
}

// IsZero reports whether nothing is set.
func (e Egress) IsZero() bool {
	return e.TrustBundle == "" && e.Proxy.IsZero() && len(e.RegistryMirrors)+len(e.NTPServers) == 0 && !e.HasDNS()
}

// HasDNS reports whether there are zones, hosts or search domains.
func (e Egress) HasDNS() bool { return len(e.DNSZones)+len(e.DNSHosts)+len(e.SearchDomains) > 0 }

// IsZero reports whether nothing is set.
func (p Proxy) IsZero() bool {
	return p.HTTPProxy == "" && p.HTTPSProxy == "" && len(p.NoProxy) == 0
}
