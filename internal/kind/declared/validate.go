package declared

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// networkBits is the prefix length of one overlay network, and overlayBits that of the largest
// range for all of them.
const (
	networkBits = 24
	overlayBits = 8
)

// Validate returns an error if the cluster cannot be built as specified.
func (k *Kind) Validate(c *model.Cluster, image *model.NodeImage) error {
	v := validator{k, c}
	return cmp.Or(v.features(), nodespec.ValidateWorkers(c), v.counts(), v.pools(), nodespec.ValidateGroups(c, k.control().Name),
		v.image(image), v.mirrors(), v.overlay(), v.logins(), k.spec.validateSettings(c))
}

type validator struct {
	*Kind
	c *model.Cluster
}

func (v validator) unsupported(what string) *model.Error {
	return model.Errorf(model.CodeUnsupported, "clusters of type %s do not support %s", v.Type(), what).WithAction("omit it")
}

// image accepts an earlier version than the image's if that can convert it.
func (v validator) image(image *model.NodeImage) error {
	if v.Converts(v.c.Version, image) {
		return nil
	}
	return nodespec.ValidateImage(v.c, image, v.Type())
}

// features refuses the fields that only other kinds have.
func (v validator) features() error {
	switch c := v.c; {
	case c.Hardened:
		return v.unsupported("harden")
	case c.ServiceCIDR != "":
		return v.unsupported("serviceCidr")
	case c.PodCIDR != "" && v.spec.Overlay == nil:
		return v.unsupported("podCidr")
	case c.ProviderID != "", c.Service.Count > 0 && v.roleIn(model.GroupService) == nil:
		return v.unsupported("etcd")
	case len(c.PoolSubnetIDs()) > 0 && v.assumesOneSubnet():
		return v.unsupported("a pool in another subnet")
	}
	return nil
}

// assumesOneSubnet reports whether the kind asks for the cluster's subnet, which it would take for that of all nodes.
func (k *Kind) assumesOneSubnet() bool {
	for _, text := range k.files {
		if strings.Contains(text, ".Cluster.Subnet") || strings.Contains(text, variablePrefix+"SUBNET") {
			return true
		}
	}
	return false
}

func (v validator) counts() error {
	for i := range v.spec.Roles {
		r := &v.spec.Roles[i]
		n := r.count(v.c)
		if len(r.Counts) == 0 || slices.Contains(r.Counts, n) {
			continue
		}
		err := model.Errorf(model.CodeInvalidEntity, "a cluster of type %s must have %s nodes of the role %s (was %d)", v.Type(), input.Alternatives(r.Counts), r.Name, n)
		if r.Votes && r.hasLeader() && n%2 == 0 {
			err.Message += ": an even number tolerates no more failures than one node less"
		}
		return err
	}
	return nil
}

func (v validator) pools() error {
	for i, p := range v.c.Pools {
		namesake := v.spec.firstRole(func(r *role) bool { return r.Name == p.Name })
		switch {
		case len(p.Settings) > 0:
			return v.unsupported("settings in pools").WithAction("set them for the whole cluster")
		case len(p.Labels)+len(p.Taints) > 0 || p.Autoscales():
			return v.unsupported("labels, taints or autoscaling in pools").WithAction("omit them")
		case v.roleOfPool(p) == nil && p.Role != "" && p.Count > 0:
			return v.unsupported("the role " + p.Role).WithAction("remove its nodes first")
		case v.roleOfPool(p) == nil && p.Role == "" && (i > 0 || p.Count > 0):
			return v.unsupported("workers").WithAction("change the number of nodes of the role %s", v.control().Name)
		case namesake != nil && p.Role != p.Name && i > 0:
			return model.Errorf(model.CodeInvalidEntity, "a pool cannot be named %q, which is a role", p.Name)
		}
	}
	return nil
}

// logins refuses an image that could neither serve a login nor revoke it.
func (v validator) logins() error {
	for _, l := range v.c.Logins {
		if !slices.ContainsFunc(v.spec.Access.LoginRoles, func(r model.LoginRole) bool { return r.Name == l.Role }) {
			return model.Errorf(model.CodeInvalidImageState, "the image has no logins of the role %s", l.Role).
				WithAction("choose another image, or run 'pleiad cluster login delete %s %s' first", v.c.Name, l.Name)
		}
	}
	return nil
}

func (v validator) overlay() error {
	if o := v.spec.Overlay; o != nil && !isOverlayRange(v.c.PodCIDR) {
		return model.Errorf(model.CodeInvalidNetworkConfig,
			"podCidr must be a range of IPv4 addresses such as %s, of /%d to /%d: each overlay network uses a /%d of it (was %q)",
			o.Range, overlayBits, networkBits, networkBits, v.c.PodCIDR)
	}
	return nil
}

func isOverlayRange(cidr string) bool {
	p, err := netip.ParsePrefix(cidr)
	return err == nil && p.Addr().Is4() && p == p.Masked() && p.Bits() >= overlayBits && p.Bits() <= networkBits
}

// ValidateChange refuses a version that the kind does not allow, and a definition whose nodes could not
// take over from the running ones.
func (k *Kind) ValidateChange(c *model.Cluster, from, to *model.NodeImage) error {
	if err := nodespec.ValidateArchitecture(c, from, to); err != nil {
		return err
	}
	if err := validateVersion(k, c, from, to); err != nil {
		return err
	}

	was, now := k.kindOf(from), k.kindOf(to)
	refuse := func(what string) error {
		return model.Errorf(model.CodeInvalidImageState, "cluster %s cannot be changed to an image with %s", c.Name, what).
			WithAction("create a new cluster, and move the data there")
	}
	if was.spec.Endpoint.Port != now.spec.Endpoint.Port {
		return refuse("another port of the endpoint")
	}
	for i := range was.spec.Roles {
		old := &was.spec.Roles[i]
		switch r := now.role(old.Name); {
		case old.count(c) == 0:
		case r.Group != old.Group:
			return refuse("other roles: it must keep " + old.Name)
		case (r.Disk == nil) != (old.Disk == nil), isSharded(r) != isSharded(old):
			return refuse("other data disks for the role " + old.Name)
		}
	}
	for name, secret := range was.spec.Secrets {
		if kept, exists := now.spec.Secrets[name]; exists && kept.Type != secret.Type {
			return refuse("another type of the secret " + name)
		}
	}
	return nil
}
