package openstack

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"

	"github.com/gophercloud/gophercloud/v2"
	stack "github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/identity/v3/tokens"
	"golang.org/x/net/http/httpproxy"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// The versions of Stein. They choose the type of a root volume, and enlarge an attached volume.
const computeVersion, volumeVersion = "2.67", "3.42"

// Connector connects to OpenStack with an application credential: its ID is the user name, and its secret the password.
type Connector struct{}

var _ hypervisor.Inspector = Connector{}

// Describe implements hypervisor.Connector.
func (Connector) Describe() hypervisor.Description {
	return hypervisor.Description{
		ImageFormats: []string{imageFormat}, Unsupported: unsupported, Settings: allSettings, NetworksSetting: networksSetting.Key,
		TrialCost: "run a server and a volume for some minutes, and store the image, all of which the cloud may bill",
	}
}

// Connect implements hypervisor.Connector. The fingerprint is empty if a trusted CA has issued the
// certificates, because a cloud renews those without notice.
func (Connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	c, err := open(ctx, t)
	if err != nil {
		return nil, "", err
	}

	return &Driver{cloud: c}, c.fingerprint, nil
}

// open begins a session through the server's proxy. If that fails it tries without, because a proxy for the internet
// often does not reach a company's own cloud. After a sign-in, it returns the cloud even with an error.
func open(ctx context.Context, t hypervisor.Target) (*cloud, error) {
	proxyFor := httpproxy.FromEnvironment().ProxyFunc()
	proxy := func(r *http.Request) (*url.URL, error) { return proxyFor(r.URL) }

	c, err := openThrough(ctx, t, proxy)
	used, _ := proxyFor(&url.URL{Scheme: "https", Host: t.Address}) // an invalid one has failed above
	mayBeProxy := errors.Is(err, model.ErrorOf(model.CodeHostUnreachable)) || errors.Is(err, model.ErrorOf(model.CodeHostCertificate))
	if used == nil || !mayBeProxy {
		return c, err
	}

	direct, directErr := openThrough(ctx, t, nil)
	if errors.Is(directErr, model.ErrorOf(model.CodeHostUnreachable)) {
		return c, err
	}

	return direct, directErr
}

func openThrough(ctx context.Context, t hypervisor.Target, proxy proxyFunc) (*cloud, error) {
	c, err := signIn(ctx, t, proxy)
	if err != nil {
		return nil, err
	}

	if err = c.findServices(ctx); err != nil {
		c.transport.CloseIdleConnections()
	}

	return c, err
}

type service struct {
	*session
	client *gophercloud.ServiceClient
}

// Each service has the requests that need no other.
type (
	nova    service
	neutron service
	glance  service
	cinder  service // its client is nil if the cloud does not have it
)

// cloud is a session, and the services of one region.
type cloud struct {
	*session
	nova    nova
	neutron neutron
	glance  glance
	cinder  cinder
}

func newCloud(s *session) *cloud {
	return &cloud{s, nova{session: s}, neutron{session: s}, glance{session: s}, cinder{session: s}}
}

// region returns the region that the settings select.
func (c *session) region() (string, error) {
	switch wanted := c.settings.region; {
	case wanted == "" && len(c.regions) == 1:
		return c.regions[0], nil
	case slices.Contains(c.regions, wanted):
		return wanted, nil
	}
	return "", c.host.Errorf(model.CodeHostDriver, "has Nova in the regions %q, and the setting %s names none of them", c.regions, regionSetting.Key).
		WithAction("set it to one of them")
}

func (c *cloud) findServices(ctx context.Context) error {
	if wanted := c.settings.project; wanted != "" && wanted != c.project.ID && wanted != c.project.Name {
		return c.host.Errorf(model.CodeHostDriver, "has the setting %s=%s, but the credential is for project %s", projectSetting.Key, model.Clip(wanted), c.project.Name).
			WithAction("correct the setting, or use a credential of that project")
	}
	region, err := c.region()
	if err != nil {
		return err
	}
	return c.call(ctx, "describe its services", queryTimeout, func(ctx context.Context) error {
		token, _ := c.provider.GetAuthResult().(tokens.CreateResult)
		catalog, err := token.ExtractServiceCatalog()
		if err != nil {
			return err
		}
		c.provider.EndpointLocator = func(o gophercloud.EndpointOpts) (string, error) { return c.locate(ctx, catalog, o) }
		return c.openServices(gophercloud.EndpointOpts{Region: region, Availability: gophercloud.Availability(c.settings.endpoints)})
	})
}

// locate returns the endpoint of a service. It does not ask Cinder for its version if the catalog tells it,
// so that a session can begin while Cinder is down.
func (c *session) locate(ctx context.Context, catalog *tokens.ServiceCatalog, wanted gophercloud.EndpointOpts) (string, error) {
	if wanted.Type == "block-storage" {
		current := wanted
		current.Aliases, current.Version = []string{"volumev3"}, 0
		if endpoint, err := stack.V3Endpoint(ctx, c.provider, catalog, current); err == nil {
			return endpoint, nil
		}
	}

	return stack.V3Endpoint(ctx, c.provider, catalog, wanted)
}

func (c *cloud) openServices(where gophercloud.EndpointOpts) error {
	for _, s := range []struct {
		name, version string
		client        **gophercloud.ServiceClient
		open          func(*gophercloud.ProviderClient, gophercloud.EndpointOpts) (*gophercloud.ServiceClient, error)
	}{
		{"Nova", computeVersion, &c.nova.client, stack.NewComputeV2}, {"Neutron", "", &c.neutron.client, stack.NewNetworkV2},
		{"Glance", "", &c.glance.client, stack.NewImageV2}, {"Cinder", volumeVersion, &c.cinder.client, stack.NewBlockStorageV3},
	} {
		client, err := s.open(c.provider, where)
		switch _, missing := errors.AsType[*gophercloud.ErrEndpointNotFound](err); {
		case missing && s.client == &c.cinder.client:
		case missing:
			return c.host.Errorf(model.CodeHostDriver, "has no %s endpoint of %s in region %s", where.Availability, s.name, where.Region).
				WithAction("compare the settings %s and %s with 'openstack catalog list'", regionSetting.Key, interfaceSetting.Key)
		case err != nil:
			return err
		default:
			client.Microversion, *s.client = s.version, client
		}
	}
	return nil
}
