package input

import (
	"errors"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// Host is what the address of a hypervisor says.
type Host struct {
	// Address is a name or an IP address with an optional port, unix:PATH, or a URI for a driver.
	Address string
	// Username and Password are set if the address had them, as GOVC_URL may.
	Username, Password string
	// Driver is set if only the addresses of one driver have this form.
	Driver string
}

// IsURI reports whether the address is a URI that only a driver can validate.
func (h Host) IsURI() bool { return !h.IsSocket() && strings.Contains(h.Address, "://") }

// IsSocket reports whether the address is a socket on the server's machine.
func (h Host) IsSocket() bool { return strings.HasPrefix(h.Address, "unix:") }

// WithLogin adds a user name and a password that were given apart from the address.
func (h Host) WithLogin(username, password string) (Host, error) {
	if h.Username != "" && username != "" && h.Username != username || h.Password != "" && password != "" && h.Password != password {
		return Host{}, errors.New("has another user name or password than the one given apart from it; remove them from the address")
	}
	if username != "" {
		h.Username = username
	}
	if password != "" {
		h.Password = password
	}
	return h, nil
}

var (
	uriScheme = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9+.-]*)://`)
	// uriPassword matches what follows the scheme of a URI that has a password.
	uriPassword = regexp.MustCompile(`(?s)^[^/]*:.*@`)
	hostAndPort = regexp.MustCompile(`^(?:\[([^\[\]]*)\]|([^:\[\]]*)):([^:\[\]]*)$`)
	hostName    = regexp.MustCompile(`^[A-Za-z0-9.-]{1,253}$`)
)

// pathDrivers has the first segments of the paths of APIs and web clients. LXD has /ui, too.
var pathDrivers = map[string]string{
	"": "", "ui": "", "sdk": "vsphere", "vsphere-client": "vsphere", "1.0": "lxd", "v1": "ironic", "v3": "openstack", "identity": "openstack",
}

// HostAddress reads the address of a hypervisor as a browser, govc, lxc or virsh shows it. Its errors
// continue a sentence that starts with "address". They never repeat the text, which may have a password.
func HostAddress(text string) (Host, error) {
	text = strings.TrimSpace(text)
	if path, ok := strings.CutPrefix(text, "unix:"); ok {
		return socketAddress(path)
	}
	found := uriScheme.FindStringSubmatch(text)
	if found == nil {
		return webAddress(text)
	}
	switch scheme, rest := strings.ToLower(found[1]), text[len(found[0]):]; {
	case scheme == "https":
		return webAddress(rest)
	case scheme == "http":
		return Host{}, errors.New("must start with https:// or have no scheme; Pleiad does not connect to hosts without TLS")
	case uriPassword.MatchString(rest):
		return Host{}, errors.New("must not contain a password")
	case scheme == "qemu" || strings.HasPrefix(scheme, "qemu+"):
		return Host{Address: text, Driver: "libvirt"}, nil
	}
	return Host{Address: text}, nil
}

func socketAddress(path string) (Host, error) {
	if strings.HasPrefix(path, "///") { // the form of a URI
		path = "/" + strings.TrimLeft(path, "/")
	}
	if !strings.HasPrefix(path, "/") || path == "//" || strings.ContainsRune(path, 0) {
		return Host{}, errors.New("unix:PATH must have an absolute path, such as unix:/var/lib/incus/unix.socket")
	}
	return Host{Address: "unix:" + path}, nil
}

// webAddress reads [USER[:PASSWORD]@]HOST[:PORT][/PATH].
func webAddress(text string) (h Host, err error) {
	// vCenter's user names have an @ of their own.
	if at := strings.LastIndexByte(text, '@'); at >= 0 {
		if h.Username, h.Password, err = splitLogin(text[:at]); err != nil {
			return Host{}, err
		}
		text = text[at+1:]
	}
	if end := strings.IndexAny(text, "?#"); end >= 0 { // the state of a web client
		text = text[:end]
	}
	hostPort, path, _ := strings.Cut(text, "/")
	if h.Address, err = checkedHostPort(hostPort); err != nil {
		return Host{}, err
	}
	segment, _, _ := strings.Cut(strings.TrimLeft(path, "/"), "/")
	driver, known := pathDrivers[strings.ToLower(segment)]
	if !known {
		return Host{}, errors.New("has a path that Pleiad cannot connect to; give only the host and the port, or the path /sdk, /ui, /1.0 or /v3")
	}
	h.Driver = driver
	return h, nil
}

func splitLogin(login string) (username, password string, _ error) {
	username, password, _ = strings.Cut(login, ":")
	username, err1 := url.PathUnescape(username)
	password, err2 := url.PathUnescape(password)
	// After a / the @ may be part of the path, and what follows it would not be the host.
	if strings.ContainsAny(login, "/?#") || err1 != nil || err2 != nil {
		return "", "", errors.New("has one of / ? # % before an @; give the user name and the password apart from the address")
	}
	return username, password, nil
}

func checkedHostPort(text string) (string, error) {
	var host string
	if found := hostAndPort.FindStringSubmatch(text); found == nil {
		host = text
		if inner, ok := strings.CutPrefix(text, "["); ok && strings.HasSuffix(inner, "]") {
			host = strings.TrimSuffix(inner, "]")
		}
		text = host
	} else if n, err := strconv.ParseUint(found[3], 10, 16); err != nil || n == 0 {
		return "", errors.New("must have a port from 1 to 65535, or none")
	} else {
		host = found[1] + found[2]
	}
	if a, err := netip.ParseAddr(host); err == nil {
		if host = a.Zone(); host == "" { // a zone is the name of an interface
			return text, nil
		}
	}
	if !hostName.MatchString(host) || strings.HasPrefix(text, "unix:") {
		return "", errors.New("must be a host name or an IP address with an optional port, a URL, or unix:PATH")
	}
	return text, nil
}
