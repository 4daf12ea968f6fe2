package webhook

import (
	"errors"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	maxURL               = 2048
	minSecret, maxSecret = 16, 256
	maxNetworks          = 100
)

// local are the ranges that lead to the server's own machine or link, or to a cloud's metadata service.
var local = prefixes(
	"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", "100.100.100.200/32", "168.63.129.16/32", "192.0.0.0/24",
	"::/96", "fe80::/10", "ff00::/8", "fd00:ec2::/32", "fd20:ce::254/128",
	// These embed an IPv4 address, which can be any of the above.
	"64:ff9b::/32", "2001::/32", "2002::/16",
)

// private are the other ranges that are not on the internet.
var private = prefixes(
	"10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16", "198.18.0.0/15",
	"192.0.2.0/24", "192.88.99.0/24", "198.51.100.0/24", "203.0.113.0/24",
	"::/3", "4000::/2", "8000::/1", "2001::/23", "2001:db8::/32", "3fff::/20",
)

func prefixes(texts ...string) (all []netip.Prefix) {
	for _, text := range texts {
		all = append(all, netip.MustParsePrefix(text))
	}
	return all
}

func within(all []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(all, func(p netip.Prefix) bool { return p.Contains(a) })
}

// Verdict says whether a webhook may connect to an address.
type Verdict int

// Verdicts.
const (
	Denied Verdict = iota
	// UnlessProtected allows an address unless a hypervisor, a server or the store has it.
	UnlessProtected
	Allowed
)

// Judge checks an address against the networks that operators have allowed. A range opens private
// addresses. A local or protected address must be listed by itself, so that no range opens it by accident.
func Judge(a netip.Addr, networks []string) Verdict {
	a = a.Unmap().WithZone("")
	inRange := false
	for _, text := range networks {
		if p, err := netip.ParsePrefix(text); err == nil && p.Contains(a) {
			if p.IsSingleIP() {
				return Allowed
			}
			inRange = true
		}
	}
	if !a.IsValid() || within(local, a) || within(private, a) && !inRange {
		return Denied
	}
	return UnlessProtected
}

// CheckNetworks validates a list of addresses and ranges, and returns it in CIDR notation.
func CheckNetworks(texts []string) (networks []string, _ error) {
	if len(texts) > maxNetworks {
		return nil, model.Errorf(model.CodeInvalidEntity, "webhookNetworks has %d entries, at most %d are allowed", len(texts), maxNetworks)
	}
	for i, text := range texts {
		p, err := netip.ParsePrefix(text)
		if a, single := netip.ParseAddr(text); single == nil {
			p, err = a.Unmap().Prefix(a.Unmap().BitLen())
		}
		if err != nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "webhookNetworks[%d] must be an address, or a range such as 10.1.0.0/16", i)
		}
		networks = append(networks, p.Masked().String())
	}
	return networks, nil
}

var hostPattern = regexp.MustCompile(`^([a-zA-Z0-9_][a-zA-Z0-9_.-]{0,252}|\[[0-9a-fA-F:.]+\])(:[1-9][0-9]{0,4})?$`)

// CheckSpec validates a new webhook, and returns its URL. Errors repeat neither the URL nor the secret.
func CheckSpec(spec model.WebhookCreateSpec) (*url.URL, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	u, err := url.Parse(strings.TrimSpace(spec.URL))
	switch n := input.Length(spec.Secret); {
	case input.Length(spec.URL) > maxURL:
		return nil, model.Errorf(model.CodeInvalidEntity, "url has %d characters, at most %d are allowed", input.Length(spec.URL), maxURL)
	case errors.As(err, new(url.EscapeError)), err != nil && strings.Contains(spec.URL, "@"):
		return nil, model.Errorf(model.CodeInvalidEntity, "url has a character that must be escaped, probably in its password").
			WithAction("write %% as %%25, / as %%2F, # as %%23, ? as %%3F and a space as %%20")
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || !hostPattern.MatchString(u.Host):
		return nil, model.Errorf(model.CodeInvalidEntity, "url must be an http or https URL such as https://chat.example/hooks/1")
	case n > 0 && (n < minSecret || n > maxSecret):
		return nil, model.Errorf(model.CodeInvalidEntity, "secret must have %d to %d characters (has %d)", minSecret, maxSecret, n).
			WithAction("generate one with 'openssl rand -hex 32'")
	}
	u.RawQuery = rawInQuery.ReplaceAllStringFunc(u.RawQuery, url.PathEscape)
	return u, nil
}

// rawInQuery matches what a browser escapes in a query, and package url sends as it is.
var rawInQuery = regexp.MustCompile(`[^!-~]|["<>]`)

// HostOf returns the name or IP address in the address of a hypervisor, a server or the store, or "" for a socket.
func HostOf(address string) string {
	if a, err := netip.ParseAddr(address); err == nil {
		return a.String()
	}
	if strings.HasPrefix(address, "unix:") {
		return ""
	}
	if !strings.Contains(address, "://") {
		address = "//" + address
	}
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}
