// Package photon creates a cluster for Photon's clients, which describe its network in the request
// instead of defining a subnet first. It defines that subnet, and passes the plain request on.
package photon

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/setup"
	"github.com/pleiad/pleiad/internal/store"
)

// Service is only for callers who may create and change subnets.
type Service struct {
	tasks.Base
	Clusters *clusters.Service
	Subnets  *subnets.Service
}

// CreateCluster defines the subnet that a request implies, if it is missing, and then creates the cluster.
func (s *Service) CreateCluster(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (*model.Task, error) {
	p, err := store.Lookup(s.Store, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	warnings, err := s.defineSubnet(tasks.Preparation(ctx), p, spec)
	if err != nil {
		return nil, err
	}
	return s.Clusters.CreateClusterWithWarnings(ctx, projectID, spec, warnings)
}

// defineSubnet gives a cluster's subnet the addresses that its extended properties imply, if
// nothing else is missing. It creates the subnet if the installation has
// none. It returns a warning about what it has done.
func (s *Service) defineSubnet(ctx context.Context, p *model.Project, spec model.ClusterCreateSpec) ([]model.Error, error) {
	if spec.ExtendedProperties[model.PropertyGateway] == "" {
		return nil, nil
	}
	hosts, _, err1 := store.Hosts.List(s.Store, store.Query{})
	replicas, _, err2 := store.Replicas.List(s.Store, store.Query{})
	existing, _, err3 := store.Subnets.List(s.Store, store.Query{})
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	chosen, _ := subnets.Default(s.Store, p) // planning reports why there is none
	if spec.SubnetID != "" {
		chosen, _ = subnets.Lookup(s.Store, p, spec.SubnetID)
	}
	network := setup.ImpliedNetwork(hosts)
	canUpdate, canCreate := chosen != nil && chosen.CIDR == "", len(existing) == 0 && spec.SubnetID == "" && network != ""
	implied, ok := setup.ImpliedSubnet(spec.ExtendedProperties, knownAddresses(hosts, replicas))
	if !ok || !canUpdate && !canCreate {
		return nil, nil
	}
	if err := s.checkApartFromSubnet(ctx, p, spec); err != nil { // a refused request must change nothing
		return nil, err
	}
	name := "nodes"
	var err error
	if canUpdate {
		name = chosen.Name
		if len(chosen.DNS) > 0 {
			implied.DNS = chosen.DNS
		}
		_, err = s.Subnets.UpdateSubnet(ctx, chosen.ID, implied)
	} else {
		_, err = s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{
			Name: name, Description: "Addresses " + implied.RangeStart + " to " + implied.RangeEnd + ", from the settings of cluster " + spec.Name,
			PortGroups: model.PortGroups{Names: []string{network}},
			CIDR:       implied.CIDR, Gateway: implied.Gateway, DNS: implied.DNS, RangeStart: implied.RangeStart, RangeEnd: implied.RangeEnd,
		})
	}
	if now, _ := subnets.Default(s.Store, p); err != nil && spec.SubnetID == "" && now != nil && now.CIDR != "" {
		return nil, nil // another request was faster
	}
	return []model.Error{*model.Errorf(model.CodeInvalidNetworkConfig, "subnet %s now assigns the addresses %s to %s", name, implied.RangeStart, implied.RangeEnd).
		WithAction("make sure that no other machine and no DHCP server uses them")}, err
}

// checkApartFromSubnet returns an error unless a request is valid, and a subnet with addresses is
// all that is missing for it.
func (s *Service) checkApartFromSubnet(ctx context.Context, p *model.Project, spec model.ClusterCreateSpec) error {
	spec.ExtendedProperties = maps.Clone(spec.ExtendedProperties) // planning edits them
	preview, err := s.Clusters.PreviewCluster(ctx, p.ID, spec)
	others := slices.DeleteFunc(preview.Shortages, func(e model.Error) bool { return e.Data["step"] == model.SetupSubnet })
	return cmp.Or(err, admission.Refusal(others))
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
