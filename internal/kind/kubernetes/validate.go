package kubernetes

import (
	"net/netip"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// nodeBits is the prefix length of a node's range of pod addresses.
const nodeBits = 24

// Limits of the prefix lengths of the cluster's ranges. The controller manager requires
// that the prefix of the pod range is at most 16 bits shorter than a node's.
const (
	minPodBits     = nodeBits - 16
	minServiceBits = 12
	maxServiceBits = 24
)

// Validate returns an error if the cluster cannot be built as specified. The caller checks
// that the ranges do not overlap with the nodes' subnet.
func (k Kind) Validate(c *model.Cluster, image *model.NodeImage) error {
	if err := validateCounts(c); err != nil {
		return err
	}
	if err := nodespec.ValidateGroups(c, RoleMaster); err != nil {
		return err
	}
	for _, p := range c.Pools {
		if err := validatePool(p); err != nil {
			return err
		}
	}
	if err := kubesettings.Validate(c); err != nil {
		return err
	}
	if err := nodespec.ValidateImage(c, image, model.Kubernetes); err != nil {
		return err
	}
	if _, err := newImages(image); err != nil {
		return err
	}
	return validateRanges(c)
}

// ValidateChange refuses changes by more than one minor version, which Kubernetes does not support
// (https://kubernetes.io/releases/version-skew-policy/), and images that use different names for
// the system pods' container images, because they run on nodes of both images during the change.
func (k Kind) ValidateChange(c *model.Cluster, from, to *model.NodeImage) error {
	if err := nodespec.ValidateChange(c, from, to); err != nil {
		return err
	}
	was, err1 := parseMinor(from.Version)
	is, err2 := parseMinor(to.Version)
	if err1 != nil || err2 != nil || is > was+1 || semver.Major(from.Version) != semver.Major(to.Version) {
		return model.Errorf(model.CodeInvalidEntity, "cluster %s cannot be changed from version %s to %s directly: Kubernetes supports only one minor version at a time",
			c.Name, from.Version, to.Version).WithAction("change to a version in between first")
	}
	for _, name := range []string{"kube-proxy", "coredns", "flannel"} {
		if a, b := from.ContainerImages[name], to.ContainerImages[name]; a != b {
			return model.Errorf(model.CodeInvalidImageState, "container image %s is named %q in the image and %q in the nodes' image, so nodes of both cannot run in one cluster", name, b, a).
				WithAction("build both node images with this version of pleiad, and create a new cluster")
		}
	}
	return nil
}

// parseMinor returns the minor number of a version such as v1.37.1.
func parseMinor(version string) (int, error) {
	_, minor, _ := strings.Cut(semver.MajorMinor(version), ".")
	return strconv.Atoi(minor)
}

func validateCounts(c *model.Cluster) error {
	switch n := c.ControlPlane.Count; {
	case n == 1 || n == 3 || n == 5:
	case !hasEtcdNodes(c):
		return model.Errorf(model.CodeInvalidEntity,
			"the control plane must have 1, 3 or 5 nodes (was %d): an even number of etcd members tolerates no more failures than one member less", n)
	case n != 2 && n != 4:
		return model.Errorf(model.CodeInvalidEntity, "the control plane must have 1 to 5 nodes (was %d)", n)
	}
	switch n := c.Service.Count; {
	case n != 0 && n != 1 && n != 3 && n != 5:
		return model.Errorf(model.CodeInvalidEntity,
			"etcdCount must be 1, 3 or 5 (was %d): an even number of etcd members tolerates no more failures than one member less", n)
	case n > 0 && c.ProviderID != "":
		return model.Errorf(model.CodeInvalidEntity, "etcdCount and etcdClusterId cannot be used together").
			WithAction("omit one of them")
	}
	return nodespec.ValidateWorkers(c)
}

func validateRanges(c *model.Cluster) error {
	pod, err := parseRange("podCidr", c.PodCIDR)
	if err != nil {
		return err
	}
	service, err := parseRange("serviceCidr", c.ServiceCIDR)
	if err != nil {
		return err
	}
	if pod.Bits() < minPodBits || pod.Bits() > nodeBits {
		return model.Errorf(model.CodeInvalidNetworkConfig,
			"podCidr %s must have a prefix of /%d to /%d: each node uses a /%d of it", pod, minPodBits, nodeBits, nodeBits)
	}
	// A node's replacement joins before the node leaves.
	nodes := c.ControlPlane.Count + c.WorkerCount
	if room := 1 << (nodeBits - pod.Bits()); nodes+1 > room {
		return model.Errorf(model.CodeInvalidNetworkConfig,
			"podCidr %s has room for %d nodes with a /%d each, but the cluster has %d nodes and needs room for one replacement", pod, room, nodeBits, nodes)
	}
	if service.Bits() < minServiceBits || service.Bits() > maxServiceBits {
		return model.Errorf(model.CodeInvalidNetworkConfig,
			"serviceCidr %s must have a prefix of /%d to /%d", service, minServiceBits, maxServiceBits)
	}
	return overlap("podCidr", pod, "serviceCidr", service)
}

func parseRange(field, s string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(s)
	if err != nil || !p.Addr().Is4() {
		return p, model.Errorf(model.CodeInvalidNetworkConfig, "%s must be a range of IPv4 addresses such as 10.0.0.0/16 (was %q)", field, s)
	}
	if p != p.Masked() {
		return p, model.Errorf(model.CodeInvalidNetworkConfig, "%s %s has bits set after its prefix; did you mean %s?", field, s, p.Masked())
	}
	return p, nil
}

// overlap returns an error if the ranges have addresses in common, because kube-proxy and
// the pod network would deliver packets to the wrong one.
func overlap(nameA string, a netip.Prefix, nameB string, b netip.Prefix) error {
	if !a.Overlaps(b) {
		return nil
	}
	return model.Errorf(model.CodeInvalidNetworkConfig, "%s %s and %s %s overlap", nameA, a, nameB, b).
		WithAction("choose ranges that do not overlap")
}
