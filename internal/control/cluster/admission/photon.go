package admission

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/setup"
	"github.com/pleiad/pleiad/internal/store"
)

// countProperties sets the numbers of masters and etcd nodes that Photon's clients ask for in
// extended properties.
func countProperties(k model.ClusterKind, spec *model.ClusterCreateSpec) error {
	masters, err := propertyCount(spec.ExtendedProperties, "number_of_masters")
	if err != nil {
		return err
	}
	etcds, err := propertyCount(spec.ExtendedProperties, "number_of_etcds")
	if err != nil {
		return err
	}
	given := spec.ControlPlaneCount
	if n, ok := spec.RoleCounts[k.RoleIn(model.GroupControlPlane).Name]; ok {
		given = &n
	}
	hasSecond := spec.ExtendedProperties[model.PropertySecondMaster] != ""
	switch {
	case masters != 0 && given != nil && *given != masters, etcds != 0 && spec.EtcdCount != 0 && spec.EtcdCount != etcds:
		return model.Errorf(model.CodeInvalidEntity, "extendedProperties: number_of_masters or number_of_etcds contradicts controlPlaneCount or etcdCount").
			WithAction("omit one of them")
	case masters != 0:
		given = &masters
	case given == nil && hasSecond:
		given = new(2)
	}
	if hasSecond && *given < 2 {
		return model.Errorf(model.CodeInvalidEntity, "extendedProperties.master_ip2 asks for a second master, but the control plane has 1 node").
			WithAction("omit one of them")
	}
	if masters != 0 || hasSecond && spec.ControlPlaneCount == nil {
		spec.ControlPlaneCount = given
	}
	// Two members of etcd fail more often than one, so two masters need Photon's separate etcd nodes.
	if needsEtcd := hasSecond && *given == 2 && k.Etcd() != nil && spec.EtcdClusterID == ""; needsEtcd && etcds == 0 {
		isOther := func(name string) bool { return !strings.HasPrefix(name, "etcd_") }
		etcds = max(1, len(slices.DeleteFunc(model.StaticAddresses(spec.ExtendedProperties), isOther)))
	}
	if _, ok := spec.RoleCounts[model.ServiceGroup]; !ok && spec.EtcdCount == 0 {
		spec.EtcdCount = etcds
	}
	return nil
}

// propertyCount returns the number in an extended property, or 0 if it is missing.
func propertyCount(properties map[string]string, name string) (int, error) {
	if properties[name] == "" {
		return 0, nil
	}
	n, err := input.Count(properties[name])
	if err != nil || n < 0 || n > maxAddressProperties {
		return 0, model.Errorf(model.CodeInvalidEntity, "extendedProperties.%s must be a number up to %d (was %q)", name, maxAddressProperties, model.Clip(properties[name]))
	}
	return int(n), nil
}

// DefineSubnet gives a cluster's subnet the addresses that its extended properties imply, if the
// caller may do that and nothing else is missing. It creates the subnet if the installation has
// none. It returns a warning about what it has done.
func (c *Planner) DefineSubnet(ctx context.Context, w tasks.Writer, p *model.Project, spec model.ClusterCreateSpec) ([]model.Error, error) {
	if !spec.MayDefineSubnet || spec.ExtendedProperties[model.PropertyGateway] == "" {
		return nil, nil
	}
	hosts, _, err1 := store.Hosts.List(c.Store, store.Query{})
	replicas, _, err2 := store.Replicas.List(c.Store, store.Query{})
	existing, _, err3 := store.Subnets.List(c.Store, store.Query{})
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	chosen, _ := subnets.Default(c.Store, p) // planning reports why there is none
	if spec.SubnetID != "" {
		chosen, _ = subnets.Lookup(c.Store, p, spec.SubnetID)
	}
	network := setup.ImpliedNetwork(hosts)
	canUpdate, canCreate := chosen != nil && chosen.CIDR == "", len(existing) == 0 && spec.SubnetID == "" && network != ""
	implied, ok := setup.ImpliedSubnet(spec.ExtendedProperties, knownAddresses(hosts, replicas))
	if !ok || !canUpdate && !canCreate {
		return nil, nil
	}
	if err := c.checkApartFromSubnet(ctx, p, spec); err != nil { // a refused request must change nothing
		return nil, err
	}
	service, name := subnets.Service{Base: c.Base, Writer: w}, "nodes"
	var err error
	if canUpdate {
		name = chosen.Name
		if len(chosen.DNS) > 0 {
			implied.DNS = chosen.DNS
		}
		_, err = service.UpdateSubnet(ctx, chosen.ID, implied)
	} else {
		_, err = service.CreateSubnet(ctx, model.SubnetCreateSpec{
			Name: name, Description: "Addresses " + implied.RangeStart + " to " + implied.RangeEnd + ", from the settings of cluster " + spec.Name,
			PortGroups: model.PortGroups{Names: []string{network}},
			CIDR:       implied.CIDR, Gateway: implied.Gateway, DNS: implied.DNS, RangeStart: implied.RangeStart, RangeEnd: implied.RangeEnd,
		})
	}
	if now, _ := subnets.Default(c.Store, p); err != nil && spec.SubnetID == "" && now != nil && now.CIDR != "" {
		return nil, nil // another request was faster
	}
	return []model.Error{*model.Errorf(model.CodeInvalidNetworkConfig, "subnet %s now assigns the addresses %s to %s", name, implied.RangeStart, implied.RangeEnd).
		WithAction("make sure that no other machine and no DHCP server uses them")}, err
}

// checkApartFromSubnet returns an error unless a request is valid, and a subnet with addresses is
// all that is missing for it.
func (c *Planner) checkApartFromSubnet(ctx context.Context, p *model.Project, spec model.ClusterCreateSpec) error {
	spec.ExtendedProperties = maps.Clone(spec.ExtendedProperties) // planning edits them
	preview, err := c.Preview(ctx, p.ID, spec)
	var missing shortages
	for _, shortage := range preview.Shortages {
		if shortage.Data["step"] != model.SetupSubnet {
			missing = append(missing, &shortage)
		}
	}
	return cmp.Or(err, missing.err())
}

// knownAddresses returns the names and addresses of the hosts and the servers.
func knownAddresses(hosts []*model.Host, replicas []*model.Replica) (addresses []string) {
	var urls []string
	for _, h := range hosts {
		urls = append(urls, h.Address, "https://"+h.Address)
	}
	for _, r := range replicas {
		urls = append(urls, r.Endpoints...)
	}
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			addresses = append(addresses, u.Hostname())
		}
	}
	return addresses
}

// PropertyWarnings describes the extended properties that do not apply to a request's cluster.
func PropertyWarnings(r *Request) (warnings []model.Error) {
	for _, text := range r.cluster.PropertyWarnings(r.subnet) {
		warnings = append(warnings, *model.Errorf(model.CodeUnsupported, "%s", text))
	}
	return warnings
}
