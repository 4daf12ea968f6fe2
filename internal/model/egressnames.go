package model

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// Limits of the DNS and time settings in an Egress.
const (
	maxZones         = 20
	maxHosts         = 100
	maxSearchDomains = 6
	// maxServers applies to time servers, to the servers of a zone and to the addresses of a host.
	maxServers = 8
)

// A reader returns the plain spelling of a value, which needs no quoting in any file.
type reader func(text string) (string, error)

// withCheckedNames validates and normalises the DNS and time settings.
func (e Egress) withCheckedNames() (_ Egress, err error) {
	if e.DNSZones, err = readTable("egress.dnsZones", e.DNSZones, maxZones, readZone, readNameServer); err != nil {
		return e, err
	}
	if e.DNSHosts, err = readTable("egress.dnsHosts", e.DNSHosts, maxHosts, readHostName, readAddress); err != nil {
		return e, err
	}
	if e.SearchDomains, err = readList("egress.searchDomains", e.SearchDomains, maxSearchDomains, readZone); err != nil {
		return e, err
	}
	e.NTPServers, err = readList("egress.ntpServers", e.NTPServers, maxServers, readTimeServer)
	return e, err
}

// namesOver merges only the DNS and time settings. A zone or a host of e replaces that of base, its search
// domains come first, and its time servers replace all others.
func (e Egress) namesOver(base Egress) Egress {
	out := Egress{DNSZones: tableOver(e.DNSZones, base.DNSZones), DNSHosts: tableOver(e.DNSHosts, base.DNSHosts), NTPServers: e.NTPServers}
	for _, domain := range slices.Concat(e.SearchDomains, base.SearchDomains) {
		out.SearchDomains = appendNew(out.SearchDomains, domain)
	}
	if len(out.NTPServers) == 0 {
		out.NTPServers = base.NTPServers
	}
	return out
}

func tableOver(own, base map[string][]string) map[string][]string {
	if len(base) == 0 {
		return own
	}
	merged := maps.Clone(base)
	maps.Copy(merged, own)
	return merged
}

func appendNew(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

func readTable(field string, table map[string][]string, limit int, readName, readValue reader) (map[string][]string, error) {
	if len(table) == 0 {
		return nil, nil
	}
	if len(table) > limit {
		return nil, tooManyEntries(field, len(table), limit)
	}
	out := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(table)) {
		name, err := readName(key)
		if err != nil {
			return nil, invalidEntry(field, key, err)
		}
		if out[name], err = readList(field+" of "+name, slices.Concat(out[name], table[key]), maxServers, readValue); err != nil {
			return nil, err
		}
		if len(out[name]) == 0 {
			return nil, Errorf(CodeInvalidEntity, "%s: %s has no address", field, name).WithAction("add one, or leave the name out")
		}
	}
	return out, nil
}

func readList(field string, list []string, limit int, read reader) (out []string, _ error) {
	if len(list) > limit {
		return nil, tooManyEntries(field, len(list), limit)
	}
	for _, text := range list {
		value, err := read(strings.TrimSpace(text))
		if err != nil {
			return nil, invalidEntry(field, text, err)
		}
		out = appendNew(out, value)
	}
	return out, nil
}

func tooManyEntries(field string, count, limit int) error {
	return Errorf(CodeInvalidEntity, "%s has %d entries, at most %d are allowed", field, count, limit).WithAction("remove some")
}

// invalidEntry repeats only a text that can be neither a key nor a URL with a password.
func invalidEntry(field, text string, cause error) error {
	if text = strings.TrimSpace(text); !noProxyPattern.MatchString(text) {
		text = "each entry"
	}
	return Errorf(CodeInvalidEntity, "%s: %s %v", field, Clip(text), cause).WithAction("correct it; see /manual/operate/proxy#dns-and-time on the server")
}

func readZone(text string) (string, error) {
	name, err := input.DNSName(text)
	if strings.HasSuffix("."+name, ".cluster.local") {
		return "", errors.New("must not be in cluster.local, which Kubernetes answers itself")
	}
	return name, err
}

func readHostName(text string) (string, error) {
	name, err := readZone(text)
	if err == nil && !strings.Contains(name, ".") {
		return "", errors.New("must have a domain, because nodes do not ask DNS for a single word")
	}
	return name, err
}

func readAddress(text string) (string, error) {
	a, err := netip.ParseAddr(text)
	if err != nil || a.Zone() != "" {
		return "", errors.New("must be an IP address")
	}
	return a.Unmap().String(), nil
}

// NameServer returns the address and the port of one of a zone's servers, or the zero value.
func NameServer(text string) netip.AddrPort {
	if a, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(a, 53)
	}
	server, _ := netip.ParseAddrPort(text)
	return server
}

// readNameServer refuses a node's local addresses, at which a resolver would ask itself.
func readNameServer(text string) (string, error) {
	if s := NameServer(text); !s.Addr().Is4() || !s.Addr().IsGlobalUnicast() || s.Port() == 0 {
		return "", errors.New("must be the IPv4 address of another machine, with an optional port")
	}
	return text, nil
}

func readTimeServer(text string) (string, error) {
	if address, err := readAddress(text); err == nil {
		return address, nil
	}
	name, err := input.DNSName(text)
	if err != nil {
		return "", errors.New("must be a host name or an IP address, without a port")
	}
	return name, nil
}
