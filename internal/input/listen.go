package input

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

var (
	ownName     = regexp.MustCompile(`^(\*\.)?[\w-]{1,63}(\.[\w-]{1,63})*\.?$`)
	onlyNumbers = regexp.MustCompile(`^[\d.]+$`)
	serviceName = regexp.MustCompile(`^https?(-alt)?$`)
	httpsURL    = regexp.MustCompile(`^(?i:https)://([^/]+)/?$`)

	errLogin = errors.New("must not contain a user name or a password")
)

func withoutScheme(text string) string {
	return httpsURL.ReplaceAllString(strings.TrimSpace(text), "$1")
}

func isHost(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil || ownName.MatchString(text) && !onlyNumbers.MatchString(text)
}

// bareHost reads a name or an IP address. It refuses a port, which would have no effect.
func bareHost(text string) (string, error) {
	host := withoutScheme(text)
	switch found := hostAndPort.FindStringSubmatch(host); {
	case host == "", isHost(strings.Trim(host, "[]")):
		return strings.Trim(host, "[]"), nil
	case strings.Contains(host, "@"):
		return "", errLogin
	case found != nil && onlyNumbers.MatchString(found[3]) && isHost(found[1]+found[2]):
		return "", fmt.Errorf("%s has a port, which would have no effect here; write %s", quote(text), found[1]+found[2])
	}
	return "", fmt.Errorf("%s is not a host name or an IP address; write one such as pleiad.example.com, with commas between several", quote(text))
}

// listenAddress reads [HOST]:PORT, a port alone, or a URL with a port.
func listenAddress(text string) (string, error) {
	address := withoutScheme(text)
	if onlyNumbers.MatchString(address) {
		address = ":" + address
	}
	switch found := hostAndPort.FindStringSubmatch(address); {
	case address == "":
		return "", nil
	case strings.Contains(address, "@"):
		return "", errLogin
	case found == nil, !isPort(found[3]):
		return "", fmt.Errorf("%s is not :PORT or ADDRESS:PORT with a port up to 65535; write one such as :9443", quote(text))
	case found[1]+found[2] != "" && !isHost(found[1]+found[2]):
		return "", fmt.Errorf("%s does not start with a host name or an IP address; for all addresses, write :%s", quote(text), found[3])
	}
	return address, nil
}

func isPort(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil || serviceName.MatchString(text)
}
