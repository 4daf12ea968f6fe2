package lxd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	defaultPort = "8443"
	authTrusted = "trusted"
)

// Connector connects to LXD and Incus daemons.
type Connector struct{}

// Describe implements hypervisor.Connector. The daemon trusts our certificate after the first
// login with a trust token or password.
func (Connector) Describe() hypervisor.Description {
	d := hypervisor.Description{ImageFormats: []string{partSquashfs, partUnified, partQCOW2}, OneTimePassword: true, Default: true}
	for _, c := range choices {
		d.Settings = append(d.Settings, c.HostSetting)
	}
	d.Settings, d.Recognizes = append(d.Settings, tunnelSetting), recognizes
	return d
}

// recognizes reports whether a target has LXD's port, a socket or a trust token. Photon's clients
// send a user name with those, too.
func recognizes(t hypervisor.Target) bool {
	_, isToken := lxdapi.ParseTrustToken(t.Password)
	return isToken || strings.HasPrefix(t.Address, "unix:") || strings.HasSuffix(t.Address, ":"+defaultPort)
}

// Connect implements hypervisor.Connector. A unix socket needs neither a certificate nor
// trust, and the fingerprint is empty.
func (Connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	s, err := parseSettings(t.Metadata)
	if err != nil {
		return nil, "", err
	}
	d, fingerprint, err := connect(ctx, t, s)
	if err != nil {
		return nil, "", err
	}
	return d, fingerprint, nil
}

func connect(ctx context.Context, t hypervisor.Target, s settings) (*Driver, string, error) {
	d := &Driver{host: host{driverkit.HostOf(t)}, settings: s, consoles: consoles{output: map[string]string{}}}
	pin := &driverkit.Pin{}
	if path, ok := strings.CutPrefix(t.Address, "unix:"); ok {
		d.local, d.socket = true, true
		d.api = lxdapi.Unix(path)
	} else {
		// A token names the daemon that issued it. No other daemon may see it.
		token, _ := lxdapi.ParseTrustToken(t.Password)
		var err error
		if pin, err = driverkit.NewPin(t.Fingerprint, token.Fingerprint); err != nil {
			return nil, "", err
		}
		config, err := pin.TLSConfig(t.Certificate, t.Key)
		if err != nil {
			return nil, "", err
		}
		if t.Password != "" && pin.Fingerprint() == "" {
			// Anybody could be listening at this address, waiting for the password.
			config.VerifyConnection = func(cs tls.ConnectionState) error {
				return driverkit.Unconfirmed("certificate", cs.PeerCertificates[0].Raw)
			}
		}
		address := driverkit.WithPort(t.Address, defaultPort)
		d.local = isLocalAddress(address)
		d.api = lxdapi.HTTPS(address, config)
	}
	confirmed := d.socket || pin.Fingerprint() != ""
	err := d.login(ctx, t)
	if err == nil && !confirmed { // an impostor can claim to trust us, and would get the user data of VMs
		err = pin.Unconfirmed(d.host.Host)
	}
	if err != nil {
		d.api.Close()
		return nil, "", err
	}
	return d, pin.Fingerprint(), nil
}

// login makes sure that an LXD or Incus daemon answers and trusts us.
func (d *Driver) login(ctx context.Context, t hypervisor.Target) error {
	server, err := d.server(ctx)
	if err != nil || server.Auth == authTrusted {
		return err
	}
	if len(t.Certificate) == 0 {
		return d.host.unauthorized("it requires a client certificate, and none is configured")
	}
	if t.Password == "" {
		return d.host.unauthorized("it does not trust our certificate, and no trust token or password was given")
	}
	token, isToken := lxdapi.ParseTrustToken(t.Password)
	if isToken && !token.ExpiresAt.IsZero() && time.Now().After(token.ExpiresAt) {
		return d.host.unauthorized("the trust token has expired")
	}
	err = d.call(ctx, "add our certificate", queryTimeout, func(ctx context.Context) error {
		path, request := trustRequest(server, t.Password)
		_, err := d.api.Do(ctx, http.MethodPost, path, request)
		if lxdapi.HasStatus(err, http.StatusConflict) { // LXD 6 wants a unique name for each client
			return d.host.Errorf(model.CodeHostUnauthorized, "could not add our certificate: %v", err).
				WithAction("create a token with a name that 'lxc config trust list' does not show, or remove that entry")
		}
		if refusal, ok := errors.AsType[*lxdapi.Error](err); ok {
			return d.host.unauthorized(fmt.Sprintf("it rejected the trust token or password (%v); a token works only once", refusal))
		}
		return err
	})
	if err != nil {
		return err
	}
	server, err = d.server(ctx)
	if err == nil && server.Auth != authTrusted {
		err = d.host.unauthorized("it accepted the trust token or password but does not trust our certificate")
	}
	return err
}

// trustRequest returns the request that makes a daemon trust the certificate of our connection.
func trustRequest(server lxdapi.Server, secret string) (path string, request map[string]any) {
	token, isToken := lxdapi.ParseTrustToken(secret)
	switch {
	case !isToken:
		return lxdapi.Path("certificates"), map[string]any{"type": "client", "name": "pleiad", "password": secret}
	case token.Type != "":
		return lxdapi.Path("auth", "identities", "tls"), map[string]any{"trust_token": secret}
	}
	request = map[string]any{"type": "client", "name": token.ClientName, "trust_token": secret}
	// Older versions of LXD expect the token as a password, and LXD 6 refuses any password.
	if !slices.Contains(server.APIExtensions, extensionTrustToken) {
		request["password"] = secret
	}
	return lxdapi.Path("certificates"), request
}

func (h host) unauthorized(why string) error {
	return model.Errorf(model.CodeHostUnauthorized, "host %s denies access: %s", h.Name, why).
		With("address", h.Address).WithAction("create a token on the host (lxc config trust add --name pleiad, or incus config trust add pleiad) and pass it as the host's password; for a registered host with 'pleiad host update ID --password-file FILE'")
}

// server checks that the server is LXD or Incus, and returns its description.
func (d *Driver) server(ctx context.Context) (lxdapi.Server, error) {
	var server lxdapi.Server
	var unexpected error
	err := d.call(ctx, "report its version", queryTimeout, func(ctx context.Context) error {
		err := d.api.Get(ctx, lxdapi.Path(), &server)
		if isAnswer(err) {
			unexpected = err
			return nil
		}
		return err
	})
	if err != nil {
		return server, err
	}
	if unexpected != nil || server.APIVersion != "1.0" || len(server.APIExtensions) == 0 {
		return server, d.host.notLXD()
	}
	return server, nil
}

func (h host) notLXD() error {
	return model.Errorf(model.CodeHostDriver, "the server at %s is neither LXD nor Incus", h.Address).
		With("address", h.Address).WithAction("check the address and port, or set the host's driver")
}

// isLocalAddress reports whether an address belongs to this machine.
func isLocalAddress(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	if ip == nil {
		return host == "localhost"
	}
	if ip.IsLoopback() {
		return true
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
			return true
		}
	}
	return false
}
