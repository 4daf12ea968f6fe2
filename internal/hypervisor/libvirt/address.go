package libvirt

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"path"
	"slices"
	"strings"
)

type transport string

const (
	overSocket transport = "qemu+unix"
	overTLS    transport = "qemu+tls"
	overSSH    transport = "qemu+ssh"
)

// address says how to reach a daemon.
type address struct {
	transport transport
	hostPort  string
	user      string
	sockets   []string // tried in order
}

// parseAddress accepts libvirt's URIs and unix:PATH. Its errors do not quote the address,
// which may contain a password.
func parseAddress(text string) (address, error) {
	if socket, ok := strings.CutPrefix(text, "unix:"); ok && path.IsAbs(socket) {
		return address{transport: overSocket, sockets: []string{socket}}, nil
	}
	errForm := errors.New("must be qemu+tls://HOST, qemu+ssh://USER@HOST, qemu:///system or unix:PATH")
	u, err := url.Parse(text)
	if err != nil || u.Opaque != "" {
		return address{}, errForm
	}
	a := address{
		transport: transport(u.Scheme), user: u.User.Username(),
		sockets: []string{"/run/libvirt/libvirt-sock", "/run/libvirt/virtqemud-sock"},
	}
	switch remote := u.Hostname() != ""; {
	case remote && a.transport == overTLS:
		a.hostPort = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "16514"))
	case remote && a.transport == overSSH:
		a.hostPort = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "22"))
	case u.Host == "" && (a.transport == overSocket || u.Scheme == "qemu"):
		a.transport = overSocket
	default:
		return address{}, errForm
	}
	if _, ok := u.User.Password(); ok {
		return address{}, errors.New("must not contain a password")
	}
	if !slices.Contains([]string{"", "/", "/system"}, u.Path) {
		return address{}, errors.New("must have the path /system or none")
	}
	for key, values := range u.Query() {
		if key != "socket" || a.transport == overTLS || !path.IsAbs(values[0]) {
			return address{}, errors.New("must have no parameter except socket=PATH, and none with TLS")
		}
		a.sockets = values[:1]
	}
	return a, nil
}
