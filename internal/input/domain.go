package input

import (
	"errors"
	"regexp"
	"strings"
)

// domainPattern needs a letter at the start of the last label, which rules out every form of an IP address.
var domainPattern = regexp.MustCompile(`^(\*\.)?([a-z0-9_][a-z0-9_-]{0,62}\.)+[a-z][a-z0-9-]{0,62}$`)

// Domain reads a host name, or all names below a domain as *.example.com or .example.com. It returns
// the name in lower case, and a domain in the first form. The error does not repeat the text, which
// may be a secret URL.
func Domain(text string) (string, error) {
	name := strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "https://")
	name = strings.TrimSuffix(strings.TrimSuffix(name, "/"), ".")
	if strings.HasPrefix(name, ".") {
		name = "*" + name
	}
	if !domainPattern.MatchString(name) {
		return "", errors.New("must be a name such as hooks.example.com or *.example.com, without a port or a path")
	}
	return name, nil
}

var dnsNamePattern = regexp.MustCompile(`^([a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// DNSName reads the name of a host or a zone, which can have a single label. It returns the name in
// lower case, without a dot at either end.
func DNSName(text string) (string, error) {
	name := strings.Trim(strings.ToLower(strings.TrimSpace(text)), ".")
	if len(name) > 253 || !dnsNamePattern.MatchString(name) {
		return "", errors.New("must be a DNS name such as corp.example")
	}
	return name, nil
}
