package admission

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/firewalls"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// Extended properties of Photon's clients.
const (
	// propertyPassword is an administrator password, which no kind uses. It is discarded, because
	// anyone who can see a cluster can see its properties.
	propertyPassword = "admin_password"
	// propertyMasterIP requests a specific address for the cluster's API.
	propertyMasterIP = "master_ip"
	// propertyRegistryCA is the certificate of a registry.
	propertyRegistryCA = "registry_ca_cert"
)

// addressProperties must be IPv4 addresses. Most are stored but ignored, because nodes get
// their network settings from the subnet.
var addressProperties = []string{"dns", "gateway", "netmask", propertyMasterIP, "master_ip2", "load_balancer_ip",
	"etcd_ip1", "etcd_ip2", "etcd_ip3", "zookeeper_ip1", "zookeeper_ip2", "zookeeper_ip3"}

func checkProperties(properties map[string]string) error {
	for _, name := range addressProperties {
		if v := properties[name]; v != "" {
			if a, err := netip.ParseAddr(v); err != nil || !a.Is4() {
				return model.Errorf(model.CodeInvalidEntity, "extendedProperties.%s must be an IPv4 address (was %q)", name, model.Clip(v))
			}
		}
	}
	return nil
}

// Plan returns the cluster that a spec describes. It reserves and stores nothing.
func (c *Planner) Plan(p *model.Project, spec model.ClusterCreateSpec) (*model.Cluster, error) {
	r := &Request{Planner: c, project: p}
	if err := r.plan(spec); err != nil || len(r.absent) > 0 {
		return nil, cmp.Or(r.absent.err(), err)
	}
	if err := r.Price(); err != nil {
		return r.cluster, err
	}
	return r.cluster, checkFit(r)
}

// plan validates a spec and builds the new cluster and its nodes from it. If the cluster type or
// a subnet is missing, it gets as far as it can, and the caller must check r.absent.
func (r *Request) plan(spec model.ClusterCreateSpec) (err error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return err
	}
	t, err := r.types().Named(spec.Type)
	if err != nil {
		return err
	}
	if err := inherit(r, &spec); err != nil {
		return err
	}
	backup := &r.source.Backup
	if err := r.chooseKind(t, spec); err != nil {
		return err
	}
	if SameVersion(spec.Version, r.image.Node.Version) {
		spec.Version = r.image.Node.Version
	}
	cl := &model.Cluster{
		Meta: r.NewMeta("cluster", spec.Name), Type: r.kind.Type(), State: model.ClusterCreating, ProjectID: r.project.ID,
		ImageID: r.image.ID, Version: cmp.Or(spec.Version, r.image.Node.Version), PodCIDR: spec.PodCIDR, ServiceCIDR: spec.ServiceCIDR,
		DiskSizeGB:         spec.DiskSizeGB,
		ExtendedProperties: spec.ExtendedProperties, AntiAffinity: spec.AntiAffinity, Warm: r.project.WarmFor != "",
	}
	cl.RestoreTests.ByDefault = kind.Describe(r.kind).Has(model.FeatureRestoreTests)
	r.cluster = cl
	if spec.BackupID != "" {
		if cl.Restore, err = r.Backups.NewRestore(backup, spec.RestoreTime); err != nil {
			return err
		}
		cl.Restore.Copy = true
		r.source.Schedule(cl)
		cl.BackupSchedule.Disabled = cl.BackupSchedule.Disabled && !r.project.Rules.Backups // no request could turn it on
		cl.MaintenanceTime = r.Now()                                                        // reinstalls the add-ons that are in the backup
	}
	if cl.DiskSizeGB != 0 && cl.DiskSizeGB < model.RootDiskGB {
		return model.Errorf(model.CodeInvalidEntity, "diskSizeGb must be %d or more (was %d)", model.RootDiskGB, cl.DiskSizeGB)
	}
	if err := checkProperties(cl.ExtendedProperties); err != nil {
		return err
	}
	if cl.ExtendedProperties == nil {
		cl.ExtendedProperties = map[string]string{}
	}
	delete(cl.ExtendedProperties, propertyPassword)
	if err := r.chooseRoles(&spec); err != nil {
		return err
	}
	if err := chooseSettings(cl, kind.Describe(r.kind), spec, backup); err != nil {
		return err
	}
	if spec.BackupID == "" { // the sources of a backup may name objects that are gone
		if err := firewalls.Check(r.Store, cl.ProjectID, cl.AllowedSources, ""); err != nil {
			return err
		}
	}
	if err := r.chooseEgress(spec); err != nil {
		return err
	}
	if err := r.listNodes(spec); err != nil {
		return err
	}
	if err := r.chooseSubnet(spec.SubnetID); err != nil || !r.hasRange() {
		return err
	}
	cl.AdditionalSubnetIDs = spec.AdditionalSubnetIDs
	if err := r.findAdditional(); err != nil {
		return err
	}
	if err := choosePoolSubnets(r); err != nil { // a backup may have such pools
		return err
	}
	endpoint := cmp.Or(spec.EndpointIP, cl.ExtendedProperties[propertyMasterIP], cl.ExtendedProperties[AddressProperty(kind.EndpointAddress)])
	return r.chooseEndpoint(endpoint, spec.EndpointInRange)
}

// inherit completes a spec from its backup, if it has one.
func inherit(r *Request, spec *model.ClusterCreateSpec) (err error) {
	switch {
	case spec.BackupID != "":
	case spec.RestoreTime != "":
		return model.Errorf(model.CodeInvalidEntity, "restoreTime needs a backupId").WithAction("name a backup or its cluster with --from-backup")
	default:
		return nil
	}

	if r.source, err = r.Backups.Source(r.project.ID, spec.BackupID); err != nil {
		return err
	}
	return r.source.Complete(r.types(), r.project, spec)
}

// listNodes lets the kind complete and validate the cluster, and list its nodes.
func (r *Request) listNodes(spec model.ClusterCreateSpec) (err error) {
	cl := r.cluster
	if r.image.ID == "" { // a kind validates against an image, so the nodes are only an estimate
		if applyDefaults(r.kind, cl); cl.ControlPlane.Count <= model.MaxWorkers {
			r.nodes = r.kind.Nodes(cl)
		}
		return nil
	}
	if spec.BackupID != "" {
		if err := r.Backups.CopySettings(cl, r.image.Node, &spec); err != nil {
			return err
		}
	}
	applyDefaults(r.kind, cl)
	if err := r.kind.Validate(cl, r.image.Node); err != nil {
		return err
	}
	if cl.Restore == nil && kind.Converts(r.kind, cl.Version, r.image.Node) { // new data has the image's own version
		return nodespec.ValidateImage(cl, r.image.Node, cl.Type)
	}
	if cl.AddOns, err = addon.Apply(r.image.Node, cl, addon.Initial(r.image.Node, spec)); err != nil {
		return err
	}
	r.nodes = r.kind.Nodes(cl)
	return nil
}

// hasRange reports whether the request has a subnet with addresses for its nodes.
func (r *Request) hasRange() bool { return r.subnet != nil && r.subnet.CIDR != "" }

// chooseKind chooses the image, and with it the kind.
func (r *Request) chooseKind(t model.ClusterType, spec model.ClusterCreateSpec) (err error) {
	r.image, err = ChooseImage(r.types(), t, spec)
	switch {
	case errors.Is(err, model.ErrorOf(model.CodeClusterTypeNotConfigured)):
		if r.kind, _ = r.types().Likely(t); r.kind == nil {
			return err // there is nothing to continue with
		}
		r.without(model.SetupClusterType, err)
		r.image = &model.Image{Node: &model.NodeImage{}}
		return nil
	case err != nil:
		return err
	}
	r.kind, err = r.Kinds.Of(r.image.Node)
	return err
}

// SameVersion ignores case and a leading v, which some projects write and others do not.
func SameVersion(a, b string) bool {
	plain := func(v string) string { return strings.TrimPrefix(strings.ToLower(strings.TrimSpace(v)), "v") }
	return plain(a) == plain(b)
}

// ChooseImage returns the image that was requested, one of the requested version, or the one
// that the cluster type is enabled with.
func ChooseImage(types deployment.Types, t model.ClusterType, spec model.ClusterCreateSpec) (*model.Image, error) {
	dep, err := store.Lookup(types.Store, store.Deployments, deployment.ID, model.CodeDeploymentNotFound)
	if err != nil {
		return nil, err
	}
	id := ""
	for _, conf := range dep.ClusterConfigurations {
		if conf.Type == t {
			id = conf.ImageID
		}
	}
	if id == "" {
		return nil, deployment.NotEnabled(t)
	}
	switch {
	case spec.ImageID != "":
		id = spec.ImageID
	case spec.BackupID != "" && hasVersion(types, id, spec.Version): // a copy whose original's image is gone
	case spec.Version != "":
		images, _, err := store.Images.List(types.Store, store.Query{})
		if err != nil {
			return nil, err
		}
		for _, img := range images {
			if types.Usable(img, t) && SameVersion(img.Node.Version, spec.Version) {
				id = img.ID
			}
		}
	}
	return deployment.NodeImage(types.Store, id, t)
}

func hasVersion(types deployment.Types, imageID, version string) bool {
	img, err := store.Images.Get(types.Store, imageID)
	return err == nil && img.Node != nil && SameVersion(img.Node.Version, version)
}

// CheckProvider verifies that the cluster named as provider has service nodes, has been ready,
// and is not being deleted.
func CheckProvider(r store.Reader, cl *model.Cluster) error {
	if cl.ProviderID == "" {
		return nil
	}
	other, err := store.Lookup(r, store.Clusters, cl.ProviderID, model.CodeClusterNotFound)
	switch {
	case err == nil && other.ProjectID != cl.ProjectID, errors.Is(err, model.ErrorOf(model.CodeClusterNotFound)):
		return model.Errorf(model.CodeClusterNotFound, "etcdClusterId: the project has no cluster %s", model.Clip(cl.ProviderID)).
			With("id", model.Clip(cl.ProviderID))
	case err != nil:
		return err
	case other.Type != cl.Type || other.Service.Count == 0:
		return model.Errorf(model.CodeInvalidEntity, "etcdClusterId: cluster %s has no etcd nodes of its own", other.Name).
			WithAction("name a cluster that was created with etcd nodes")
	case other.State == model.ClusterPendingDelete || other.Endpoint == "":
		return tasks.ClusterStateError(other, model.OpCreateCluster, "etcdClusterId: cluster %s is %s; it must have been READY", other.Name, other.State).
			WithAction("%s", tasks.UntilReady(other))
	}
	return nil
}

// chooseEgress sets the cluster's own settings for outbound access.
func (r *Request) chooseEgress(spec model.ClusterCreateSpec) (err error) {
	own := spec.Egress
	if ca := r.cluster.ExtendedProperties[propertyRegistryCA]; ca != "" {
		own.TrustBundle += "\n" + ca
		delete(r.cluster.ExtendedProperties, propertyRegistryCA) // it is shown as part of the trust bundle
	}
	if r.cluster.Egress, err = own.Checked(); err != nil {
		return err
	}
	if r.Accounts, _, err = r.Accounts.With(spec.Passwords); err != nil {
		return err
	}
	r.cluster.PasswordsFor = r.Accounts.Names()
	return CheckAccounts(r.Store, kind.Describe(r.kind), r.cluster, r.Accounts)
}

func (r *Request) chooseSubnet(id string) (err error) {
	if id != "" {
		r.subnet, err = subnets.Lookup(r.Store, r.project, id)
	} else {
		r.subnet, err = subnets.Default(r.Store, r.project)
	}
	if err == nil {
		r.cluster.SubnetID, err = r.subnet.ID, checkRanges(r.cluster, r.subnet)
	}
	noDefault := id == "" && errors.Is(err, model.ErrorOf(model.CodeNetworkNotFound))
	if noDefault || r.subnet != nil && !r.hasRange() {
		r.without(model.SetupSubnet, err)
		return nil
	}
	return err
}

// findAdditional looks up and validates the cluster's additional subnets.
func (r *Request) findAdditional() error {
	all := []*model.Subnet{r.subnet}
	for _, id := range r.cluster.AdditionalSubnetIDs {
		s, err := subnets.Lookup(r.Store, r.project, id)
		if err != nil {
			return err
		}
		if err := checkRanges(r.cluster, s); err != nil {
			return err
		}
		for _, other := range all {
			if netip.MustParsePrefix(s.CIDR).Overlaps(netip.MustParsePrefix(other.CIDR)) {
				return model.Errorf(model.CodeInvalidNetworkConfig, "additionalSubnetIds: subnets %s (%s) and %s (%s) overlap", other.Name, other.CIDR, s.Name, s.CIDR).
					WithAction("name each subnet once, and only subnets with separate ranges")
			}
		}
		all = append(all, s)
	}
	r.additional = all[1:]
	return nil
}

// checkRanges refuses a subnet without a range, and ranges of pods and services that overlap
// each other, the subnet or its DNS servers: packets would go to the wrong place.
func checkRanges(cl *model.Cluster, s *model.Subnet) error {
	if s.CIDR == "" {
		return model.Errorf(model.CodeInvalidNetworkConfig, "subnet %s has no range of addresses, which cluster nodes need", s.Name).
			WithAction("choose another subnet, or ask an operator to run 'pleiad subnet update %s --cidr CIDR'", s.Name)
	}
	ranges := []struct{ field, cidr string }{
		{"the subnet's privateIpCidr", s.CIDR}, {"podCidr", cl.PodCIDR}, {"serviceCidr", cl.ServiceCIDR},
	}
	for i, a := range ranges {
		for _, b := range ranges[i+1:] {
			if a.cidr == "" || b.cidr == "" {
				continue
			}
			pa, err := netip.ParsePrefix(a.cidr)
			if err != nil {
				return model.Errorf(model.CodeInvalidEntity, "%s must be a network like 10.244.0.0/16 (was %q)", a.field, model.Clip(a.cidr))
			}
			pb, err := netip.ParsePrefix(b.cidr)
			if err != nil {
				return model.Errorf(model.CodeInvalidEntity, "%s must be a network like 10.244.0.0/16 (was %q)", b.field, model.Clip(b.cidr))
			}
			if pa.Overlaps(pb) {
				return model.Errorf(model.CodeInvalidNetworkConfig, "%s (%s) and %s (%s) overlap", a.field, pa, b.field, pb).
					WithAction("choose another podCidr or serviceCidr")
			}
		}
	}
	if subnets.OverlapsDocker(s, cl.PodCIDR) {
		return model.Errorf(model.CodeInvalidNetworkConfig, "podCidr (%s) overlaps %s, the dockerCidr of subnet %s", cl.PodCIDR, s.DockerCIDR, s.Name).
			WithAction("choose another podCidr")
	}
	// The nodes' firewall does not let pods reach other machines in the cluster's own ranges.
	for _, own := range ranges[1:] {
		prefix, _ := netip.ParsePrefix(own.cidr) // checked above; an empty range contains nothing
		for _, server := range s.DNS {
			if a, err := netip.ParseAddr(server); err == nil && prefix.Contains(a) {
				return model.Errorf(model.CodeInvalidNetworkConfig, "%s (%s) contains %s, a DNS server of subnet %s", own.field, prefix, a, s.Name).
					WithAction("choose a %s that your network does not use", own.field)
			}
		}
	}
	return nil
}

// chooseEndpoint validates the address that the user chose for the cluster's API. The
// reservation later checks that it is free.
func (r *Request) chooseEndpoint(given string, inRange bool) error {
	if given == "" {
		return nil
	}
	if r.cluster.EndpointHost != "" {
		return model.Errorf(model.CodeInvalidEntity, "endpointIp: a cluster with an endpointHost has no floating address").WithAction("leave one out")
	}
	if !slices.Contains(r.kind.Addresses(r.cluster), kind.EndpointAddress) {
		return model.Errorf(model.CodeUnsupported, "endpointIp: clusters of type %s have no floating address", r.cluster.Type).
			WithAction("leave it out")
	}
	a, err := netip.ParseAddr(given)
	if err != nil {
		return model.Errorf(model.CodeInvalidEntity, "endpointIp must be an IP address (was %q)", model.Clip(given))
	}
	p := netip.MustParsePrefix(r.subnet.CIDR)
	if !p.Contains(a) || a == p.Addr() || a == subnets.Broadcast(p) || a.String() == r.subnet.Gateway || slices.Contains(r.subnet.DNS, a.String()) {
		return model.Errorf(model.CodeInvalidNetworkConfig, "endpointIp: %s cannot be the address of a node in subnet %s (%s, gateway %s)",
			a, r.subnet.Name, p, r.subnet.Gateway).WithAction("choose a free address of the subnet")
	}
	// The address passes the hosts' filters, and outside the range it may be another machine's.
	if inRange && r.subnet.TenantID == "" && !ledger.InRange(r.subnet, given) {
		return model.Errorf(model.CodeInvalidNetworkConfig, "endpointIp: only operators can choose an address outside %s to %s in the shared subnet %s (was %s)",
			r.subnet.RangeStart, r.subnet.RangeEnd, r.subnet.Name, a).WithAction("choose a free address in that range, or leave it out")
	}
	r.given = map[string]string{kind.EndpointAddress: a.String()}
	r.cluster.ExtendedProperties[AddressProperty(kind.EndpointAddress)] = a.String()
	return nil
}
