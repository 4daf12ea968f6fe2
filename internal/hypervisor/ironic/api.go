package ironic

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/httpbasic"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/ports"

	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

// microversion is the first in which machines can be retired.
const microversion = "1.61"

// secureBootSince is the first minor version that reports whether a machine has Secure Boot on.
const secureBootSince = 75

var errNotIronic = errors.New("not Ironic")

// api makes the requests to Ironic.
type api struct {
	client             *gophercloud.ServiceClient
	transport          origin
	username, password string
	// fingerprint is that of the certificate, and version the newest of the API.
	fingerprint, version string
}

// origin sends all requests to one address. The links to further pages have the address that Ironic
// believes to be its own, and the password must not follow them.
type origin struct {
	*http.Transport
	address string
}

func (o origin) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Scheme, r.URL.Host, r.Host = "https", o.address, o.address
	return o.Transport.RoundTrip(r)
}

func newAPI(address string, pin *driverkit.Pin, username, password string) (*api, error) {
	config, err := pin.TLSConfig(nil, nil)
	if err != nil {
		return nil, err
	}
	a := &api{username: username, password: password, fingerprint: pin.Fingerprint()}
	a.transport = origin{address: address, Transport: &http.Transport{
		DialContext: (&net.Dialer{Timeout: driverkit.DialTimeout}).DialContext, TLSClientConfig: config,
		TLSHandshakeTimeout: driverkit.DialTimeout, ResponseHeaderTimeout: queryTimeout, IdleConnTimeout: time.Minute,
	}}
	endpoint := httpbasic.EndpointOpts{IronicEndpoint: "https://" + address + "/v1", IronicUser: username, IronicUserPassword: password}
	if a.client, err = httpbasic.NewBareMetalHTTPBasic(endpoint); err != nil {
		return nil, err
	}
	a.client.Microversion, a.client.RetryFunc = microversion, cloudkit.RetryOverloaded
	a.client.HTTPClient = http.Client{Transport: a.transport, Timeout: queryTimeout}
	return a, nil
}

func (a *api) close() { a.transport.CloseIdleConnections() }

// signIn makes a request that needs the password, and notes the version.
func (a *api) signIn(ctx context.Context) error {
	//nolint:bodyclose // the library closes it
	answer, err := a.client.Get(ctx, a.client.ServiceURL("nodes")+"?limit=1", nil, &gophercloud.RequestOpts{OkCodes: []int{http.StatusOK}})
	if cloudkit.Status(err) == http.StatusNotFound {
		return errNotIronic
	} else if err != nil {
		return err
	}
	if a.version = answer.Header.Get("X-OpenStack-Ironic-API-Maximum-Version"); a.version == "" {
		return errNotIronic
	}
	return nil
}

// machineFields leave out the large ones, and the credentials of management controllers.
var machineFields = []string{
	"uuid", "name", "resource_class", "properties", "extra", "instance_uuid", "instance_info", "deploy_interface", "automated_clean",
	"provision_state", "provision_updated_at", "power_state", "target_power_state", "maintenance", "maintenance_reason", "retired", "last_error",
	"raid_config", "target_raid_config",
}

// listing returns the client and the fields with which this Ironic tells the most about its machines.
func (a *api) listing() (*gophercloud.ServiceClient, []string) {
	minor, _ := strconv.Atoi(strings.TrimPrefix(a.version, "1.")) // 0 for a version that is not known
	if minor < secureBootSince {
		return a.client, machineFields
	}

	newer := *a.client
	newer.Microversion = "1." + strconv.Itoa(secureBootSince)
	return &newer, append(slices.Clone(machineFields), "secure_boot")
}

// machines returns those of a resource class, or all. They have no cards.
func (a *api) machines(ctx context.Context, class string) (all []machine, _ error) {
	client, fields := a.listing()
	pages, err := nodes.List(client, nodes.ListOpts{ResourceClass: class, Fields: fields}).AllPages(ctx)
	if err != nil {
		return nil, err
	}

	list, err := nodes.ExtractNodes(pages)
	if err != nil {
		return nil, err
	}

	var firmware []struct {
		SecureBoot bool `json:"secure_boot"` // the library's type does not have it
	}
	if err := nodes.ExtractNodesInto(pages, &firmware); err != nil {
		return nil, err
	}

	for i, n := range list {
		if class == "" || n.ResourceClass == class { // Ironic's link to the next page loses the filter
			m := machineOf(n)
			m.secureBoot = firmware[i].SecureBoot
			all = append(all, m)
		}
	}

	return all, nil
}

// machinesWithCards is like machines, with the network cards.
func (a *api) machinesWithCards(ctx context.Context, class string) ([]machine, error) {
	all, err := a.machines(ctx, class)
	if err != nil {
		return nil, err
	}
	pages, err := ports.List(a.client, ports.ListOpts{Fields: []string{"uuid", "node_uuid", "address", "physical_network", "pxe_enabled"}}).AllPages(ctx)
	if err != nil {
		return nil, err
	}
	list, err := ports.ExtractPorts(pages)
	byMachine := map[string][]ports.Port{}
	for _, p := range list {
		byMachine[p.NodeUUID] = append(byMachine[p.NodeUUID], p)
	}
	for i := range all {
		all[i].cards = cardsOf(byMachine[all[i].UUID])
	}
	return all, err
}

func (a *api) reload(ctx context.Context, m machine) (machine, error) {
	n, err := nodes.Get(ctx, a.client, m.UUID).Extract()
	if err != nil {
		return machine{}, err
	}
	return machineOf(*n), nil
}

// update changes several fields of a machine at once. A nil value removes its field.
func (a *api) update(ctx context.Context, m machine, fields map[string]any) (machine, error) {
	var patch nodes.UpdateOpts
	for path, value := range fields {
		if value == nil {
			patch = append(patch, nodes.UpdateOperation{Op: nodes.RemoveOp, Path: path})
		} else {
			patch = append(patch, nodes.UpdateOperation{Op: nodes.AddOp, Path: path, Value: value})
		}
	}
	n, err := nodes.Update(ctx, a.client, m.UUID, patch).Extract()
	if err != nil {
		return machine{}, err
	}
	return machineOf(*n), nil
}

func (a *api) provision(ctx context.Context, m machine, target nodes.TargetProvisionState) error {
	return nodes.ChangeProvisionState(ctx, a.client, m.UUID, nodes.ProvisionStateOpts{Target: target}).ExtractErr()
}

func (a *api) power(ctx context.Context, m machine, target nodes.TargetPowerState, seconds int) error {
	return nodes.ChangePowerState(ctx, a.client, m.UUID, nodes.PowerStateOpts{Target: target, Timeout: seconds}).ExtractErr()
}
