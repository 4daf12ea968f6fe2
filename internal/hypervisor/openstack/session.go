package openstack

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2"
	stack "github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/identity/v3/tokens"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// session is a sign-in to one project.
type session struct {
	host        driverkit.Host
	settings    settings
	transport   driverkit.HTTPS
	fingerprint string
	provider    *gophercloud.ProviderClient
	project     tokens.Project
	regions     []string
	locks       driverkit.Locks // by the ID or the name of an object
}

// proxyFunc chooses the proxy of a request. If it is nil, there is none.
type proxyFunc func(*http.Request) (*url.URL, error)

// signIn returns a cloud whose services are not open yet.
func signIn(ctx context.Context, t hypervisor.Target, proxy proxyFunc) (_ *cloud, err error) {
	c := newCloud(&session{host: driverkit.HostOf(t)})
	if strings.HasPrefix(t.Address, "unix:") {
		return nil, model.Errorf(model.CodeHostDriver, "OpenStack cannot be reached through a socket").WithAction("give the address of Keystone")
	}
	if c.settings, err = settingsOf(t.Metadata); err != nil {
		return nil, err
	}
	if c.transport, err = driverkit.NewHTTPS(t.Fingerprint, answerTimeout); err != nil {
		return nil, err
	}
	c.transport.Proxy = proxy
	c.fingerprint, _ = pki.ParseFingerprint(t.Fingerprint) // the transport has checked it
	c.provider = &gophercloud.ProviderClient{HTTPClient: *c.transport.Client(), RetryFunc: cloudkit.RetryOverloaded}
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
