// Package passwordcheck tries passwords at registries and proxies before nodes get them.
//
// It signs in as a container runtime would: with the company's certificates, proxy and fixed host addresses.
// Only a clear refusal is an error. A host that cannot be asked gives a warning, because the nodes may reach
// it later. Tenants control what the hosts answer, so the answers are limited.
package passwordcheck

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// timeout limits all attempts of a request, which run side by side.
	timeout = 15 * time.Second
	// maxCause limits what a warning quotes, in bytes.
	maxCause = 300
	// nowhere is a name that no proxy can resolve, so that asking for it leads no further.
	nowhere = "https://pleiad.invalid"
)

var errRefused = errors.New("the password is refused")

// Dial opens a TCP connection to a host and port.
type Dial func(ctx context.Context, address string) (net.Conn, error)

// Directly is a Dial that connects from this machine.
func Directly(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// Try signs in with some of the accounts of o. It returns an error if a host refuses one.
func Try(ctx context.Context, dial Dial, o model.Outbound, some model.Accounts) (warnings []model.Error, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	accounts, results := some.Sorted(), make([]error, len(some))
	var attempts sync.WaitGroup
	for i, a := range accounts {
		attempts.Go(func() { results[i] = signIn(ctx, newTransport(ctx, dial, o), o, a) })
	}
	attempts.Wait()
	for i, a := range accounts {
		switch err := results[i]; {
		case errors.Is(err, errRefused):
			return nil, model.Errorf(model.CodeInvalidEntity, "passwords: %s refuses the password of user %s; nothing has changed", a.Host, a.User).
				With("host", a.Host).WithAction("check the user and the password, and try again")
		case err != nil:
			warnings = append(warnings, *model.Errorf(model.CodeStateError, "the password for %s is stored, but could not be checked: %s", a, causeOf(err, o)).
				WithAction("check the host's name, port and certificate, and set the password again"))
		}
	}
	return warnings, nil
}

func causeOf(err error, o model.Outbound) string {
	return model.ClipBytes(model.Printable(mask.New(o.Accounts.Secrets()).Text(err.Error())), maxCause)
}

func signIn(ctx context.Context, t *http.Transport, o model.Outbound, a model.Account) error {
	if proxy := o.Proxy.At(a.Host); proxy != "" {
		return signInAtProxy(ctx, t, proxy, a)
	}
	err := signInAtRegistry(ctx, guarded{t, schemeOf(o, a.Host)}, a)
	if answer, ok := errors.AsType[*transport.Error](err); ok && isRefusal(answer) {
		return errRefused
	}
	return err
}

// isRefusal ignores the answer to a request without credentials, such as that of a firewall.
func isRefusal(answer *transport.Error) bool {
	signedIn := answer.Request != nil && answer.Request.Header.Get("Authorization") != ""
	return signedIn && (answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden)
}

// signInAtProxy takes any answer but 407 to mean that the proxy knows the user.
func signInAtProxy(ctx context.Context, t *http.Transport, address string, a model.Account) error {
	proxy, err := url.Parse(address)
	if err != nil {
		return err
	}
	proxy.User = url.UserPassword(a.User, a.Password)
	errAccepted := errors.New("the password is accepted")
	t.Proxy = http.ProxyURL(proxy)
	t.OnProxyConnectResponse = func(_ context.Context, _ *url.URL, _ *http.Request, answer *http.Response) error {
		if answer.StatusCode == http.StatusProxyAuthRequired {
			return errRefused
		}
		return errAccepted
	}
	if err := get(ctx, t, nowhere); !errors.Is(err, errAccepted) {
		return err
	}
	return nil
}

// signInAtRegistry does what "docker login" does.
func signInAtRegistry(ctx context.Context, t guarded, a model.Account) error {
	var options []name.Option
	if t.scheme == "http" {
		options = append(options, name.Insecure)
	}
	registry, err := name.NewRegistry(a.APIHost(), options...)
	if err != nil {
		return err
	}
	signedIn, err := transport.NewWithContext(ctx, registry, &authn.Basic{Username: a.User, Password: a.Password}, t, nil)
	if err != nil {
		return err
	}
	return get(ctx, signedIn, t.scheme+"://"+a.APIHost()+"/v2/")
}

func get(ctx context.Context, t http.RoundTripper, address string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	answer, err := t.RoundTrip(r)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()
	return transport.CheckError(answer, http.StatusOK)
}
