package openstack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	storagelimits "github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/limits"
	"github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/volumetypes"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/availabilityzones"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/limits"
	"github.com/gophercloud/gophercloud/v2/openstack/identity/v3/tokens"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/quotas"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/subnets"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Inspect implements hypervisor.Inspector.
func (Connector) Inspect(ctx context.Context, t hypervisor.Target) (model.HostReport, error) {
	c, err := open(ctx, t)
	if c == nil {
		return model.HostReport{}, err
	}
	defer c.transport.CloseIdleConnections()

	in := &inspection{cloud: c}
	if len(c.regions) > 1 {
		in.Offer(regionSetting, c.settings.region, c.regions, true)
	}
	if errors.Is(err, model.ErrorOf(model.CodeHostDriver)) {
		in.Fail("settings", err)
		return in.HostReport, nil
	} else if err != nil {
		return in.HostReport, err
	}

	for _, check := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"credential", in.checkCredential}, {"zones", in.checkZones}, {"flavors", in.checkFlavors}, {"networks", in.checkNetworks},
		{"floating IPs", in.checkFloatingIPs}, {"security group", in.checkGroup}, {"volumes", in.checkVolumes},
		{"quota", in.checkQuotas},
	} {
		if err := c.call(ctx, "check the "+check.name, queryTimeout, check.run); ctx.Err() != nil {
			return in.HostReport, err
		} else if err != nil {
			in.Fail(check.name, err)
		}
	}
	return in.HostReport, nil
}

type inspection struct {
	*cloud
	driverkit.Report
}

// choose offers the values of a setting that has none, and refuses those that do not exist.
func (in *inspection) choose(setting model.HostSetting, existing []string, chosen ...string) error {
	in.Offer(setting, strings.Join(chosen, ""), existing, false)
	for _, value := range chosen {
		if value != "" && !slices.Contains(existing, value) {
			return in.errorf("has nothing named %q for the setting %s", model.Clip(value), setting.Key).WithAction("correct it, or omit it to see the choices")
		}
	}
	return nil
}

// checkCredential looks at the roles, because OpenStack cannot be asked what it would allow.
func (in *inspection) checkCredential(context.Context) error {
	token, _ := in.provider.GetAuthResult().(tokens.CreateResult)
	roles, err := token.ExtractRoles()
	var names []string
	for _, role := range roles {
		names = append(names, strings.ToLower(role.Name))
	}
	const replace = "create another with 'openstack application credential create pleiad --role member --role reader'"
	switch slices.Sort(names); {
	case slices.Contains(names, "admin"):
		in.Add("credential", model.SeverityWarning, replace, "it has the role admin, which reaches beyond project %s", in.project.Name)
	case slices.Equal(names, []string{"reader"}):
		in.Add("credential", model.SeverityError, replace, "it has only the role reader, which cannot create servers")
	default:
		in.Add("credential", model.SeverityOK, "", "it has the roles %s in project %s", strings.Join(names, ", "), in.project.Name)
	}
	return err
}

func (in *inspection) checkZones(ctx context.Context) error {
	page, err := availabilityzones.List(in.nova.client).AllPages(ctx) // the library cannot step through this list
	if err != nil {
		return err
	}
	zones, err := availabilityzones.ExtractAvailabilityZones(page)
	var names []string
	for _, zone := range zones {
		names = append(names, zone.ZoneName)
	}
	return cmp.Or(err, in.choose(zoneSetting, names, in.settings.zone))
}

func (in *inspection) checkFlavors(ctx context.Context) error {
	offered, err := in.flavors(ctx)
	if err := cmp.Or(err, in.choose(flavorsSetting, slices.Sorted(maps.Keys(offered)), in.settings.flavors...)); err != nil {
		return err
	}
	if len(offered) == 0 {
		return in.errorf("has no flavor that nodes can use").WithAction("ask the cloud's administrator for one, or name one with special hardware in the setting %s", flavorsSetting.Key)
	}
	in.Add("flavors", model.SeverityOK, "", "nodes can use %s", model.Count(len(offered), "flavor"))
	return nil
}

func (in *inspection) checkNetworks(ctx context.Context) error {
	networks, err := in.neutron.networks(ctx)
	names := slices.Sorted(maps.Keys(networks))
	if err := cmp.Or(err, in.choose(networksSetting, names, in.settings.networks...)); err != nil {
		return err
	}
	if len(networks) == 0 {
		return in.errorf("has no network").WithAction("create one with 'openstack network create NAME', and a subnet in it")
	}
	ranges, err := all(ctx, subnets.List(in.neutron.client, subnets.ListOpts{IPVersion: 4}), subnets.ExtractSubnets)
	for _, name := range names {
		n := networks[name]
		own := slices.DeleteFunc(slices.Clone(ranges), func(s subnets.Subnet) bool { return s.NetworkID != n.ID })
		switch {
		case len(own) != 1:
			in.Add("networks", model.SeverityWarning, "use a network with exactly one", "network %s has %s for IPv4", name, model.Count(len(own), "subnet"))
			continue
		case n.ProjectID != in.project.ID && len(in.settings.floatingIPs) == 0:
			in.Add("networks", model.SeverityWarning, "find out with 'pleiad host check HOST --trial'; if it does, "+ownNetwork,
				"network %s belongs to another project, so Neutron may refuse the floating address that a control plane needs", name)
		}
		in.Add("networks", model.SeverityOK, "", "network %s has the addresses %s and the MTU %d", name, own[0].CIDR, n.MTU)
		in.Networks = append(in.Networks, describeNetwork(name, own[0]))
	}
	return err
}

// describeNetwork reports the addresses that Neutron assigns as those of DHCP, so that proposed subnets avoid them.
func describeNetwork(name string, s subnets.Subnet) model.HostNetwork {
	n := model.HostNetwork{Name: name, Gateway: s.GatewayIP, DNS: s.DNSNameservers}
	if cidr, err := netip.ParsePrefix(s.CIDR); err == nil && s.GatewayIP != "" {
		n.Address = fmt.Sprint(s.GatewayIP, "/", cidr.Bits())
	}
	for _, pool := range s.AllocationPools {
		n.DHCPRanges = append(n.DHCPRanges, model.AddressRange(pool))
	}
	return n
}

func (in *inspection) checkGroup(ctx context.Context) error {
	if in.settings.group == "" {
		return nil
	}
	_, err := in.neutron.securityGroup(ctx) // it creates only the default group
	return err
}

func (in *inspection) checkVolumes(ctx context.Context) error {
	if in.cinder.client == nil {
		in.Add("volumes", model.SeverityWarning, "keep data on other hosts", "the cloud has no Cinder, so nodes get no volumes or data disks")
		return nil
	}
	types, err := all(ctx, volumetypes.List(in.cinder.client, nil), volumetypes.ExtractVolumeTypes)
	var names []string
	for _, t := range types {
		names = append(names, t.Name)
	}
	return cmp.Or(err, in.choose(volumeTypeSetting, names, in.settings.volumeType))
}

// checkQuotas also covers the quotas that placement does not know.
func (in *inspection) checkQuotas(ctx context.Context) error {
	compute, err := limits.Get(ctx, in.nova.client, nil).Extract()
	if err != nil {
		return err
	}
	network, err := quotas.GetDetail(ctx, in.neutron.client, in.project.ID).Extract()
	if err != nil {
		return err
	}
	nova := compute.Absolute
	uses := map[string][2]int{
		"servers": {nova.TotalInstancesUsed, nova.MaxTotalInstances}, "CPUs": {nova.TotalCoresUsed, nova.MaxTotalCores},
		"MB of memory": {nova.TotalRAMUsed, nova.MaxTotalRAMSize}, "server groups": {nova.TotalServerGroupsUsed, nova.MaxServerGroups},
		"ports": {network.Port.Used, network.Port.Limit},
	}
	if in.cinder.client != nil {
		storage, err := storagelimits.Get(ctx, in.cinder.client).Extract()
		if err != nil {
			return err
		}
		cinder := storage.Absolute
		uses["volumes"], uses["GB of volumes"] = [2]int{cinder.TotalVolumesUsed, cinder.MaxTotalVolumes}, [2]int{cinder.TotalGigabytesUsed, cinder.MaxTotalVolumeGigabytes}
	}
	before := len(in.Findings)
	for _, name := range slices.Sorted(maps.Keys(uses)) {
		if used, limit := uses[name][0], uses[name][1]; 0 <= limit && limit <= used {
			in.Add("quota", model.SeverityWarning, raiseQuota, "the project has %d of %d %s", used, limit, name)
		}
	}
	if len(in.Findings) == before {
		in.Add("quota", model.SeverityOK, "", "no quota of the project is exhausted")
	}

	if members := nova.MaxServerGroupMembers; members > 0 {
		in.Add("server groups", model.SeverityOK, "",
			"a group can have %d servers, so a cluster with strict anti-affinity can have %d workers and still replace one", members, members-1)
	}

	return nil
}
