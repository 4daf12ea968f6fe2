package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// listeners are the sockets of a server.
type listeners struct {
	main net.Listener
	// people is nil without Options.TLSListen.
	people net.Listener
}

func (o *Options) listen(ctx context.Context) (l listeners, err error) {
	if l.main, err = listen(ctx, "listen", o.Listen); err != nil || o.TLSListen == "" {
		return l, err
	}
	if l.people, err = listen(ctx, "tls-listen", o.TLSListen); err != nil {
		l.close()
	}
	return l, err
}

// probePorts fails if the server could not listen. It does not keep the sockets, because opening the
// store can take long, and clients try another replica only if their connection is refused.
func (o *Options) probePorts(ctx context.Context) error {
	l, err := o.listen(ctx)
	if err == nil {
		l.close()
	}
	return err
}

func (l listeners) close() {
	_ = l.main.Close()
	if l.people != nil {
		_ = l.people.Close()
	}
}

// withTLS returns the listeners to serve. own is the configuration with Pleiad's certificate.
func (l listeners) withTLS(own *tls.Config, f *files) []net.Listener {
	if l.people == nil {
		return []net.Listener{tls.NewListener(l.main, f.tlsConfig(own, false))}
	}
	return []net.Listener{tls.NewListener(l.main, own), tls.NewListener(l.people, f.tlsConfig(own, true))}
}

func listen(ctx context.Context, setting, address string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err == nil {
		return l, nil
	}
	action := fmt.Sprintf("%s must have the form :PORT or ADDRESS:PORT", setting)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		action = fmt.Sprintf(`stop the program that uses the port ("ss -ltnp" shows it), or set %s to another one`, setting)
	case errors.Is(err, syscall.EACCES):
		action = fmt.Sprintf("set %s to a port above 1023, or give the server CAP_NET_BIND_SERVICE", setting)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		action = fmt.Sprintf("set %s to an address of this machine", setting)
	}
	if op := (*net.OpError)(nil); errors.As(err, &op) {
		err = op.Err // its text would repeat the address
	}
	return nil, fmt.Errorf("cannot listen on %s: %w; %s", address, err, action)
}

func addressOf(l net.Listener) netip.AddrPort {
	a := l.Addr().(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}

func urlOf(host string, l net.Listener) string {
	return "https://" + net.JoinHostPort(host, strconv.Itoa(int(addressOf(l).Port())))
}

// localURL returns the URL for commands on this machine.
func (l listeners) localURL() string {
	if ip := addressOf(l.main).Addr(); !ip.IsUnspecified() {
		return urlOf(ip.String(), l.main)
	}
	return urlOf("127.0.0.1", l.main)
}

// publicURL returns the URL for people. It prefers a name that their browsers trust.
func (l listeners) publicURL(advertised, nodeEndpoints []string, company *companyCertificate) string {
	for _, name := range slices.Concat(advertised, company.names()) {
		selectsIt := l.people != nil || net.ParseIP(name) == nil
		if company.covers(name) && selectsIt && !strings.Contains(name, "*") {
			return urlOf(name, cmp.Or(l.people, l.main))
		}
	}
	if len(advertised) > 0 || len(nodeEndpoints) > 0 && addressOf(l.main).Addr().IsUnspecified() {
		return nodeEndpoints[0]
	}
	return l.localURL()
}
