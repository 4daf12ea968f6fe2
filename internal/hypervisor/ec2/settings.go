package ec2

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

var (
	vpcSetting    = model.HostSetting{Key: "vpc", Identifies: true, Help: "ID of the VPC"}
	zoneSetting   = model.HostSetting{Key: "availability-zone", Identifies: true, Help: "Availability zone; register a host for each"}
	subnetSetting = model.HostSetting{Key: "subnets", List: true, Help: "IDs of subnets (default: all of the VPC in the zone)"}
	typesSetting  = model.HostSetting{Key: "instance-types", List: true, Help: "Instance types, with * for any text (default: " + defaultTypes + ")"}
	groupsSetting = model.HostSetting{Key: "security-groups", List: true, Help: "IDs of the nodes' security groups (default: a group that admits private addresses)"}
	regionSetting = model.HostSetting{Key: "region", Help: "Region, if the address does not name it"}

	allSettings = []model.HostSetting{vpcSetting, zoneSetting, subnetSetting, typesSetting, groupsSetting, regionSetting}
)

const defaultTypes = "c6i.*;m6i.*;r6i.*"

// amazon matches the address of EC2 in a region.
var amazon = regexp.MustCompile(`^ec2\.([a-z]+(?:-[a-z]+)+-\d+)\.amazonaws\.com(?:\.cn)?(?::443)?$`)

// settings are the host's address and metadata.
type settings struct {
	region, vpc, zone      string
	subnets, types, groups []string
	// endpoint serves all APIs. It is nil for Amazon's own addresses, which the SDK knows.
	endpoint *string
}

func settingsOf(t hypervisor.Target) (settings, error) {
	get := func(s model.HostSetting) string { return strings.ToLower(strings.TrimSpace(t.Metadata[s.Key])) }
	s := settings{
		region: get(regionSetting), vpc: get(vpcSetting), zone: get(zoneSetting),
		subnets: driverkit.List(get(subnetSetting)), types: driverkit.List(cmp.Or(get(typesSetting), defaultTypes)), groups: driverkit.List(get(groupsSetting)),
	}
	host, address := driverkit.HostOf(t), strings.ToLower(t.Address)
	switch match := amazon.FindStringSubmatch(address); {
	case strings.HasPrefix(address, "unix:"), match == nil && s.region == "":
		return s, host.Errorf(model.CodeHostDriver, "is not the address of EC2 in a region").
			WithAction("give one such as ec2.eu-central-1.amazonaws.com; for another endpoint, also set %s", regionSetting.Key)
	case match == nil:
		s.endpoint = new("https://" + address)
	case cmp.Or(s.region, match[1]) != match[1]:
		return s, host.Errorf(model.CodeHostDriver, "is in region %s, but has the setting %s=%s", match[1], regionSetting.Key, model.Clip(s.region)).WithAction("omit the setting")
	case t.Fingerprint != "":
		return s, host.Errorf(model.CodeHostCertificate, "has several certificates, and replaces them without notice").
			WithAction("omit the fingerprint; if a proxy inspects TLS, add its CA to the system of each server")
	default:
		s.region = match[1]
	}
	return s, nil
}

// offers reports whether the settings allow an instance type.
func (s settings) offers(name string) bool {
	return slices.ContainsFunc(s.types, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // a malformed pattern matches nothing
		return matches
	})
}
