package openstack

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	stack "github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/identity/v3/tokens"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/pki"
)

// session is a sign-in to one project.
type session struct {
	host        driverkit.Host
	settings    settings
	transport   secure
	fingerprint string
	provider    *gophercloud.ProviderClient
	project     tokens.Project
	regions     []string
	locks       driverkit.Locks // by the ID or the name of an object
}

// secure never sends a token without TLS. Behind a proxy, a service may put http into its links to further pages.
type secure struct{ *http.Transport }

func (s secure) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Scheme = "https"
	answer, err := s.Transport.RoundTrip(r)
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return nil, driverkit.Unconfirmed("certificate", untrusted.UnverifiedCertificates[0].Raw)
	}
	return answer, err
}

func newTransport(fingerprint string) (secure, error) {
	t := secure{&http.Transport{
		DialContext: (&net.Dialer{Timeout: driverkit.DialTimeout}).DialContext, TLSHandshakeTimeout: driverkit.DialTimeout,
		ResponseHeaderTimeout: answerTimeout, IdleConnTimeout: time.Minute,
	}}
	if fingerprint == "" {
		return t, nil
	}
	pin, err := driverkit.NewPin(fingerprint)
	if err == nil {
		t.TLSClientConfig, err = pin.TLSConfig(nil, nil)
	}
	return t, err
}

// signIn returns a cloud whose services are not open yet.
func signIn(ctx context.Context, t hypervisor.Target) (_ *cloud, err error) {
	c := newCloud(&session{host: driverkit.HostOf(t)})
	if strings.HasPrefix(t.Address, "unix:") {
		return nil, model.Errorf(model.CodeHostDriver, "OpenStack cannot be reached through a socket").WithAction("give the address of Keystone")
	}
	if c.settings, err = settingsOf(t.Metadata); err != nil {
		return nil, err
	}
	if c.transport, err = newTransport(t.Fingerprint); err != nil {
		return nil, err
	}
	c.fingerprint, _ = pki.ParseFingerprint(t.Fingerprint) // the transport has checked it
	// A redirect would take the token to another address.
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	c.provider = &gophercloud.ProviderClient{HTTPClient: http.Client{Transport: c.transport, CheckRedirect: stay}, RetryFunc: cloudkit.RetryOverloaded}
	c.provider.UseTokenLock()
	if err = c.call(ctx, "open a session", queryTimeout, func(ctx context.Context) error { return c.authenticate(ctx, t) }); err != nil {
		c.transport.CloseIdleConnections()
		return nil, err
	}
	return c, nil
}

func (c *session) authenticate(ctx context.Context, t hypervisor.Target) error {
	if err := c.findKeystone(ctx, "https://"+strings.ToLower(t.Address)); err != nil {
		return err
	}
	if t.Username == "" || t.Password == "" {
		return c.host.Errorf(model.CodeHostUnauthorized, "requires an application credential").WithAction(giveCredential)
	}
	credential := &gophercloud.AuthOptions{ApplicationCredentialID: t.Username, ApplicationCredentialSecret: t.Password, AllowReauth: true}
	err := stack.AuthenticateV3(ctx, c.provider, credential, gophercloud.EndpointOpts{})
	if cloudkit.Status(err) == http.StatusNotFound { // Keystone's answer to an unknown ID
		return c.rejected()
	} else if err != nil {
		return err
	}
	token, _ := c.provider.GetAuthResult().(tokens.CreateResult)
	project, err1 := token.ExtractProject()
	catalog, err2 := token.ExtractServiceCatalog()
	if err1 != nil || err2 != nil || project == nil {
		return errNotKeystone
	}
	c.project, c.regions = *project, regionsOf(catalog)
	return nil
}

// findKeystone asks for the document of the API's version, which needs no credential.
func (c *session) findKeystone(ctx context.Context, base string) error {
	for _, path := range c.settings.paths {
		var doc struct{ Version struct{ ID string } }
		_, err := c.provider.Request(ctx, http.MethodGet, base+path, &gophercloud.RequestOpts{JSONResponse: &doc}) //nolint:bodyclose // the library closes it
		if strings.HasPrefix(doc.Version.ID, "v3") {
			c.provider.IdentityBase, c.provider.IdentityEndpoint = strings.TrimSuffix(base+path, "v3/"), base+path
			return nil
		}
		if _, unanswered := errors.AsType[net.Error](err); unanswered || cloudkit.Status(err) >= http.StatusInternalServerError {
			return err
		}
	}
	return errNotKeystone
}

// regionsOf returns the regions that have Nova.
func regionsOf(catalog *tokens.ServiceCatalog) (regions []string) {
	for _, service := range catalog.Entries {
		for _, endpoint := range service.Endpoints {
			if service.Type == "compute" {
				regions = append(regions, endpoint.Region)
			}
		}
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}
