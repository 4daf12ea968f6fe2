package subnets

import (
	"net/netip"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	minMTU, maxMTU = 1280, 9216
	// createdMTU is the MTU of the networks that Pleiad creates.
	createdMTU = 1450
	// Each of Docker's bridges takes a /24, and a node has up to three without any of its users'.
	minDockerBits, maxDockerBits = 12, 22
)

// checkOptions validates the MTU and the Docker range of a subnet whose addresses are valid.
func checkOptions(n *model.Subnet) error {
	switch {
	case n.MTU != 0 && (n.MTU < minMTU || n.MTU > maxMTU):
		return model.Errorf(model.CodeInvalidNetworkConfig, "mtu must be %d to %d (was %d)", minMTU, maxMTU, n.MTU).
			WithAction("give the MTU of the hosts' network, or 0 to leave it to the hosts")
	case n.HostID != "" && n.MTU > createdMTU:
		return model.Errorf(model.CodeInvalidNetworkConfig, "mtu must be at most %d in a network that Pleiad creates (was %d)", createdMTU, n.MTU).
			WithAction("lower it, or use a network of your own with portGroups")
	case n.DockerCIDR == "":
		return nil
	}
	p, err := netip.ParsePrefix(n.DockerCIDR)
	isNetwork := err == nil && p.Addr().Is4() && p == p.Masked() && model.ReservedRange(p) == ""
	if !isNetwork || p.Bits() < minDockerBits || p.Bits() > maxDockerBits {
		return dockerRangeError("must be an IPv4 network of /%d to /%d (was %q)", minDockerBits, maxDockerBits, model.Clip(n.DockerCIDR))
	}
	if OverlapsDocker(n, n.CIDR) {
		return dockerRangeError("%s overlaps the subnet's own addresses, %s", p, n.CIDR)
	}
	for _, server := range n.DNS {
		if OverlapsDocker(n, server+"/32") {
			return dockerRangeError("%s contains the DNS server %s", p, server)
		}
	}
	return nil
}

// checkOverlays refuses a Docker range that would collide with a cluster's own networks in its new nodes.
func checkOverlays(r store.Reader, n *model.Subnet) error {
	clusters, _, err := store.Clusters.List(r, store.Query{Index: "subnet", Value: n.ID})
	for _, cl := range clusters {
		if OverlapsDocker(n, cl.PodCIDR) {
			return dockerRangeError("%s overlaps %s, the podCidr of cluster %s", n.DockerCIDR, cl.PodCIDR, cl.Name)
		}
	}
	return err
}

// OverlapsDocker reports whether a subnet's Docker range overlaps another one. Either may be empty.
func OverlapsDocker(n *model.Subnet, cidr string) bool {
	docker, _ := netip.ParsePrefix(n.DockerCIDR)
	other, _ := netip.ParsePrefix(cidr)
	return docker.Overlaps(other)
}

func dockerRangeError(format string, args ...any) error {
	return model.Errorf(model.CodeInvalidNetworkConfig, "dockerCidr "+format, args...).
		WithAction("choose a range that your network does not use, such as 198.18.0.0/16")
}
