package openstack

import (
	"cmp"
	"net/netip"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

var (
	projectSetting    = model.HostSetting{Key: "project", Identifies: true, Help: "Project of the credential, if several of this cloud are hosts"}
	regionSetting     = model.HostSetting{Key: "region", Identifies: true, Help: "Region, if there are several"}
	zoneSetting       = model.HostSetting{Key: "compute-zone", Identifies: true, Help: "Availability zone of servers (default: Nova chooses)"}
	networksSetting   = model.HostSetting{Key: "networks", List: true, Help: "Networks (default: the project's own and shared ones)"}
	flavorsSetting    = model.HostSetting{Key: "flavors", List: true, Help: "Flavors of Nova (default: all without special hardware)"}
	volumeTypeSetting = model.HostSetting{Key: "volume-type", Help: "Type of volumes (default: Cinder chooses)"}
	volumeZoneSetting = model.HostSetting{Key: "volume-zone", Help: "Availability zone of volumes (default: Cinder chooses)"}
	groupSetting      = model.HostSetting{Key: "security-group", Help: "Security group of nodes (default: " + defaultGroup + ", which Pleiad creates without restrictions)"}
	interfaceSetting  = model.HostSetting{Key: "interface", Help: "Endpoints of the catalog: public (default) or internal"}
	pathSetting       = model.HostSetting{Key: "identity-path", Help: "Path of Keystone's API (default: /v3 or /identity/v3)"}

	floatingIPsSetting = model.HostSetting{Key: "floating-ips", List: true, Help: "Floating IPs that clusters may have as their endpoint"}

	allSettings = []model.HostSetting{
		projectSetting, regionSetting, zoneSetting, networksSetting, flavorsSetting,
		volumeTypeSetting, volumeZoneSetting, groupSetting, floatingIPsSetting, interfaceSetting, pathSetting,
	}
)

// settings are the host's metadata.
type settings struct {
	project, region, zone         string
	volumeType, volumeZone, group string
	endpoints                     string
	networks, flavors, paths      []string
	floatingIPs                   []string
}

func settingsOf(metadata map[string]string) (settings, error) {
	get := func(s model.HostSetting) string { return strings.TrimSpace(metadata[s.Key]) }
	s := settings{
		project: get(projectSetting), region: get(regionSetting), zone: get(zoneSetting),
		volumeType: get(volumeTypeSetting), volumeZone: get(volumeZoneSetting), group: get(groupSetting),
		networks: driverkit.List(get(networksSetting)), flavors: driverkit.List(get(flavorsSetting)), paths: []string{"/v3/", "/identity/v3/"},
	}
	if path := get(pathSetting); path != "" {
		s.paths = []string{"/" + strings.Trim(path, "/") + "/"}
	}

	for _, text := range driverkit.List(get(floatingIPsSetting)) {
		if address, err := netip.ParseAddr(text); err != nil || !address.Is4() {
			return s, model.Errorf(model.CodeHostDriver, "the setting %s must list IPv4 addresses (was %q)", floatingIPsSetting.Key, model.Clip(text)).
				WithAction("correct it with the addresses from 'openstack floating ip list'")
		}
		s.floatingIPs = append(s.floatingIPs, text)
	}

	var err error
	if s.endpoints, err = input.Keyword(cmp.Or(get(interfaceSetting), "public"), "public", "internal"); err != nil {
		return s, model.Errorf(model.CodeHostDriver, "the setting %s: %v", interfaceSetting.Key, err).WithAction("correct it, or omit it")
	}
	return s, nil
}
