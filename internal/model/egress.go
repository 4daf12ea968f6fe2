package model

import (
	"cmp"
	"crypto/x509"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// Egress is the outbound access of nodes: additional certificate authorities, a proxy, registry
// mirrors, DNS and time servers. The deployment has settings for all clusters, and each cluster can
// add its own.
type Egress struct {
	// TrustBundle is normalised to PEM blocks without text between them.
	TrustBundle string `json:"trustBundle,omitempty" doc:"PEM certificates that nodes and their container runtime trust, in addition to those of the node image. At most 50 certificates and 65536 bytes."`
	// Proxy, if set on a cluster, completely replaces the deployment's proxy.
	Proxy           Proxy            `json:"proxy,omitzero" doc:"Proxy of the nodes and their container runtime."`
	RegistryMirrors []RegistryMirror `json:"registryMirrors,omitempty" maxItems:"20" doc:"Mirrors that are tried before the registry itself."`

	DNSZones      map[string][]string `json:"dnsZones,omitempty" maxProperties:"20" doc:"DNS servers by the domain that they answer for. Each is an IP address with an optional port."`
	DNSHosts      map[string][]string `json:"dnsHosts,omitempty" maxProperties:"100" doc:"Fixed IP addresses by host name."`
	SearchDomains []string            `json:"searchDomains,omitempty" maxItems:"6" doc:"Domains in which nodes and containers look up short names."`
	NTPServers    []string            `json:"ntpServers,omitempty" maxItems:"8" doc:"Time servers of nodes that are VMs."`
}

// Proxy is an HTTP proxy. A cluster that sets only NoProxy uses no proxy, not even the
// deployment's.
type Proxy struct {
	HTTPProxy  string   `json:"httpProxy,omitempty" example:"http://proxy.example:3128" doc:"URL of the proxy for HTTP, without user and password."`
	HTTPSProxy string   `json:"httpsProxy,omitempty" doc:"URL of the proxy for HTTPS, without user and password."`
	NoProxy    []string `json:"noProxy,omitempty" maxItems:"100" doc:"Hosts, domains (.example) and networks to connect to without the proxy. The cluster's own networks are always included."`
}

// RegistryMirror lists the mirrors of a container registry. They are tried before the
// registry.
type RegistryMirror struct {
	Registry  string   `json:"registry" example:"docker.io" doc:"Host and optional port, as in image names."`
	Endpoints []string `json:"endpoints" minItems:"1" maxItems:"10" doc:"URLs of the mirrors, in the order to try them. Include the path if the mirror does not serve the registry API at the root."`
}

// EgressUpdate changes an Egress. Omitted fields stay unchanged, empty ones are cleared.
type EgressUpdate struct {
	TrustBundle     *string           `json:"trustBundle,omitempty" doc:"PEM certificates. They replace all present ones."`
	Proxy           *Proxy            `json:"proxy,omitempty" doc:"The proxy. An empty object removes it."`
	RegistryMirrors *[]RegistryMirror `json:"registryMirrors,omitempty" maxItems:"20" doc:"Registry mirrors. They replace all present ones."`

	DNSZones      *map[string][]string `json:"dnsZones,omitempty" maxProperties:"20" doc:"DNS servers by domain. They replace all present ones."`
	DNSHosts      *map[string][]string `json:"dnsHosts,omitempty" maxProperties:"100" doc:"IP addresses by host name. They replace all present ones."`
	SearchDomains *[]string            `json:"searchDomains,omitempty" maxItems:"6" doc:"Search domains. They replace all present ones."`
	NTPServers    *[]string            `json:"ntpServers,omitempty" maxItems:"8" doc:"Time servers. They replace all present ones."`
}

// Limits of an Egress. Text limits are not in the field tags, because an error about a tag
// repeats the value, which may be a private key or a password.
const (
	maxTrustBundle  = 64 << 10 // bytes
	maxCertificates = 50
	maxNoProxy      = 100
	maxURL          = 512 // bytes
	maxMirrors      = 20
	maxEndpoints    = 10
)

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

// Of applies the update to an Egress and validates the result.
func (u EgressUpdate) Of(e Egress) (Egress, error) {
	if u.TrustBundle != nil {
		e.TrustBundle = *u.TrustBundle
	}
	if u.Proxy != nil {
		e.Proxy = *u.Proxy
	}
	if u.RegistryMirrors != nil {
		e.RegistryMirrors = *u.RegistryMirrors
	}
	e.DNSZones, e.DNSHosts = *cmp.Or(u.DNSZones, &e.DNSZones), *cmp.Or(u.DNSHosts, &e.DNSHosts)
	e.SearchDomains, e.NTPServers = *cmp.Or(u.SearchDomains, &e.SearchDomains), *cmp.Or(u.NTPServers, &e.NTPServers)
	return e.Checked()
}

// Checked validates an Egress and returns it in normalised form. Errors do not repeat the
// refused value, which may contain a private key or a password.
func (e Egress) Checked() (Egress, error) {
	certificates, err := ParseTrustBundle(e.TrustBundle)
	if err != nil {
		return e, err
	}
	e.TrustBundle = input.PEM(certificates)
	for _, u := range []struct{ field, url string }{{"httpProxy", e.Proxy.HTTPProxy}, {"httpsProxy", e.Proxy.HTTPSProxy}} {
		if u.url == "" {
			continue
		}
		if err := checkURL("egress.proxy."+u.field, u.url); err != nil {
			return e, err
		}
		if parsed, _ := url.Parse(u.url); strings.Trim(parsed.Path, "/") != "" {
			return e, Errorf(CodeInvalidEntity, "egress.proxy.%s must not have a path", u.field)
		}
	}
	if n := len(e.Proxy.NoProxy); n > maxNoProxy {
		return e, Errorf(CodeInvalidEntity, "egress.proxy.noProxy has %d entries, at most %d are allowed", n, maxNoProxy)
	}
	for i, host := range e.Proxy.NoProxy {
		if !noProxyPattern.MatchString(host) {
			return e, Errorf(CodeInvalidEntity,
				"egress.proxy.noProxy[%d] must be a host, a domain such as .example, an address or a network, of at most 253 characters", i)
		}
	}
	if e.RegistryMirrors, err = checkMirrors(e.RegistryMirrors); err != nil {
		return e, err
	}
	return e.withCheckedNames()
}

// Over merges the cluster's settings e with the deployment's: the certificates of both, the
// cluster's proxy if it has one, and the cluster's mirrors of a registry before the
// deployment's. See namesOver for DNS and time.
func (e Egress) Over(base Egress) Egress {
	if base.IsZero() {
		return e
	}
	if e.IsZero() {
		return base
	}
	out := e.namesOver(base)
	out.TrustBundle, out.Proxy = base.TrustBundle+e.TrustBundle, e.Proxy
	if each, err := input.Certificates([]byte(out.TrustBundle)); err == nil {
		out.TrustBundle = input.PEM(each)
	}
	if e.Proxy.IsZero() {
		out.Proxy = base.Proxy
	}
	for _, m := range slices.Concat(e.RegistryMirrors, base.RegistryMirrors) {
		i := slices.IndexFunc(out.RegistryMirrors, func(o RegistryMirror) bool { return o.Registry == m.Registry })
		if i < 0 {
			out.RegistryMirrors = append(out.RegistryMirrors, RegistryMirror{m.Registry, slices.Clone(m.Endpoints)})
			continue
		}
		for _, endpoint := range m.Endpoints {
			if has := &out.RegistryMirrors[i].Endpoints; !slices.Contains(*has, endpoint) {
				*has = append(*has, endpoint)
			}
		}
	}
	return out
}

// ParseTrustBundle returns the certificates of a bundle in order and without duplicates.
// Text between the PEM blocks is ignored.
func ParseTrustBundle(bundle string) ([]*x509.Certificate, error) {
	if len(bundle) > maxTrustBundle {
		return nil, Errorf(CodeInvalidEntity, "egress.trustBundle has %d bytes, at most %d are allowed", len(bundle), maxTrustBundle).
			WithAction("leave out certificates that the node image already trusts")
	}
	if bundle == "" {
		return nil, nil
	}
	certificates, err := input.Certificates([]byte(bundle))
	switch {
	case errors.Is(err, input.ErrPrivateKey):
		return nil, Errorf(CodeInvalidEntity, "egress.trustBundle: %v, which a trust bundle must not contain", err).
			WithAction("send only the certificates, and replace the key, as it has been disclosed")
	case errors.Is(err, input.ErrNoCertificate):
		return nil, Errorf(CodeInvalidEntity, "egress.trustBundle has no certificate: it must be PEM, or DER or PKCS #7 in base64").
			WithAction("check the file; to remove all certificates, send an empty string")
	case err != nil:
		return nil, Errorf(CodeInvalidEntity, "egress.trustBundle: %v", err)
	}
	if n := len(certificates); n > maxCertificates {
		return nil, Errorf(CodeInvalidEntity, "egress.trustBundle has %d certificates, at most %d are allowed", n, maxCertificates).
			WithAction("leave out certificates that the node image already trusts")
	}
	return certificates, nil
}

// Values that match these patterns need no quoting in systemd units, shell scripts and
// TOML.
var (
	hostPattern    = regexp.MustCompile(`^([a-zA-Z0-9]([a-zA-Z0-9.-]*[a-zA-Z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?$`)
	pathPattern    = regexp.MustCompile(`^[a-zA-Z0-9._~/-]*$`)
	noProxyPattern = regexp.MustCompile(`^[a-zA-Z0-9.*:/_-]{1,253}$`)
)

func checkURL(field, s string) error {
	u, err := url.Parse(s)
	switch {
	case strings.Contains(s, "@"):
		return Errorf(CodeInvalidEntity, "%s must not contain a user and a password: everyone who can see the settings could read them", field).
			WithAction("remove them, and set the password for USER@HOST apart from the URL; see /manual/operate/proxy#passwords on the server")
	case input.Length(s) > maxURL:
		return Errorf(CodeInvalidEntity, "%s has %d characters, at most %d are allowed", field, input.Length(s), maxURL)
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || !hostPattern.MatchString(u.Host):
		return Errorf(CodeInvalidEntity, "%s must be a URL such as https://mirror.example:5000", field)
	case strings.ContainsAny(s, "?#") || !pathPattern.MatchString(u.EscapedPath()):
		return Errorf(CodeInvalidEntity, "%s must not have anything after the path", field)
	}
	return nil
}

func checkMirrors(mirrors []RegistryMirror) ([]RegistryMirror, error) {
	if n := len(mirrors); n > maxMirrors {
		return nil, Errorf(CodeInvalidEntity, "egress.registryMirrors has %d registries, at most %d are allowed", n, maxMirrors)
	}
	var out []RegistryMirror
	for i, m := range mirrors {
		field := "egress.registryMirrors"
		m.Registry = strings.ToLower(m.Registry)
		switch n := len(m.Endpoints); {
		case !hostPattern.MatchString(m.Registry) || len(m.Registry) > 255:
			return nil, Errorf(CodeInvalidEntity, "%s[%d].registry must be a host with an optional port, such as docker.io", field, i)
		case slices.ContainsFunc(out, func(o RegistryMirror) bool { return o.Registry == m.Registry }):
			return nil, Errorf(CodeInvalidEntity, "%s has registry %s twice", field, m.Registry).WithAction("list all endpoints of a registry in one entry")
		case n < 1 || n > maxEndpoints:
			return nil, Errorf(CodeInvalidEntity, "%s[%d] has %d endpoints, must have 1 to %d", field, i, n, maxEndpoints)
		}
		endpoints := make([]string, 0, len(m.Endpoints))
		for _, e := range m.Endpoints {
			if err := checkURL(field+" of "+m.Registry, e); err != nil {
				return nil, err
			}
			endpoints = append(endpoints, strings.TrimRight(e, "/"))
		}
		out = append(out, RegistryMirror{m.Registry, endpoints})
	}
	return out, nil
}
