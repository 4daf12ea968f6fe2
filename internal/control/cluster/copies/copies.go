// Package copies makes a cluster from a backup like its original. A copy inherits whatever its request leaves open and still
// exists. The package also lists what differs in the end.
package copies

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Outbound is the part of a backup's original that is too large for lists of backups.
type Outbound struct {
	Egress model.Egress `json:"egress,omitzero"`
	// PasswordsFor names those that a copy does not get.
	PasswordsFor []string `json:"passwordsFor,omitempty"`
}

// Record returns what a backup must keep of its cluster.
func Record(r store.Reader, cl *model.Cluster) (*model.ClusterOriginal, Outbound) {
	o := &model.ClusterOriginal{
		ImageID: cl.ImageID, ImageName: imageName(r, cl.ImageID), ControlPlane: cl.ControlPlane, Service: cl.Service,
		ProviderID: cl.ProviderID, AntiAffinity: cl.AntiAffinity, Hardened: cl.Hardened, Benchmark: cl.Benchmark,
		ClusterOptions: cl.ClusterOptions,
		SubnetID:       cl.SubnetID, SubnetName: subnetName(r, cl.SubnetID), AdditionalSubnetIDs: cl.AdditionalSubnetIDs,
		BackupSchedule: cl.BackupSchedule, FormerRetentionMinutes: cl.FormerRetentionMinutes,
	}
	o.ControlPlane.Numbers, o.Service.Numbers = nil, nil
	o.EndpointHost = "" // it would send the clients of a copy to the original
	for _, login := range cl.Logins {
		o.Logins = append(o.Logins, login.User)
	}
	return o, Outbound{Egress: cl.Egress, PasswordsFor: cl.PasswordsFor}
}

// Source is the backup of a new cluster. The zero value stands for none, and passes nothing on.
type Source struct {
	Backup model.ClusterBackup
	Outbound
	// AddOns are the names of those that the original had.
	AddOns []string

	original model.ClusterOriginal
	store    store.Reader
}

// NewSource returns the source for a backup. One of v0.6.0 or earlier has no original, so its cluster stands in while it exists.
func NewSource(r store.Reader, b *model.ClusterBackup, out Outbound, addOns []string) (Source, error) {
	s := Source{Backup: *b, Outbound: out, AddOns: addOns, store: r}
	if b.Original != nil {
		s.original = *b.Original
		return s, nil
	}

	cl, err := store.Clusters.Get(r, b.ClusterID)
	if err != nil {
		return s, store.IgnoreNotFound(err)
	}

	present, out := Record(r, cl)
	s.original, s.Outbound = *present, out
	return s, nil
}

// Complete fills in the parts of a spec that do not depend on its kind.
func (s Source) Complete(types deployment.Types, p *model.Project, spec *model.ClusterCreateSpec) error {
	if err := checkOmitted(spec.Omit); err != nil {
		return err
	}

	b, o := s.Backup, s.original
	if spec.ImageID == "" {
		spec.Version = cmp.Or(spec.Version, b.Version)
		image, err := store.Images.Get(s.store, o.ImageID)
		if err == nil && types.Usable(image, b.Type) && spec.Version == image.Node.Version {
			spec.ImageID = image.ID
		}
	}

	if spec.AddOns == nil {
		spec.AddOns = append([]string{}, s.AddOns...)
	}
	spec.PodCIDR, spec.ServiceCIDR = cmp.Or(spec.PodCIDR, b.PodCIDR), cmp.Or(spec.ServiceCIDR, b.ServiceCIDR)
	spec.DiskSizeGB, spec.AntiAffinity = cmp.Or(spec.DiskSizeGB, b.DiskSizeGB), cmp.Or(spec.AntiAffinity, o.AntiAffinity)

	if o.DataDiskLimitGB < spec.DataDiskGB {
		o.DataDiskLimitGB = 0
	}
	inherit(&spec.ClusterOptions, o.ClusterOptions, spec.Omit)
	inherit(&spec.Egress, s.Egress, spec.Omit)

	s.completeSubnets(p, spec)
	return nil
}

// completeSubnets passes on the additional subnets only with the first. A user who chooses another may want to isolate the copy.
func (s Source) completeSubnets(p *model.Project, spec *model.ClusterCreateSpec) {
	isGone := func(id string) bool {
		_, err := subnets.Lookup(s.store, p, id)
		return err != nil
	}

	o := s.original
	if o.SubnetID == "" || isGone(o.SubnetID) {
		return
	}

	spec.SubnetID = cmp.Or(spec.SubnetID, o.SubnetID)
	if spec.SubnetID == o.SubnetID && spec.AdditionalSubnetIDs == nil && !slices.Contains(spec.Omit, omitSubnets) {
		spec.AdditionalSubnetIDs = slices.DeleteFunc(slices.Clone(o.AdditionalSubnetIDs), isGone)
	}
}

// Schedule gives a cluster the schedule of the original.
func (s Source) Schedule(cl *model.Cluster) {
	cl.BackupSchedule, cl.FormerRetentionMinutes = s.original.BackupSchedule, s.original.FormerRetentionMinutes
}

// Pool returns the nodes that the original had in a role, or their default number. It has no flavor that is gone.
func (s Source) Pool(role model.NodeRole, spec model.ClusterCreateSpec) model.Pool {
	p, had := s.poolOf(role)
	if !had || role.Group == model.GroupWorkers { // their number comes with all their pools
		p.Count = role.DefaultCount
	}
	if n, ok := s.Backup.RoleCounts[role.Name]; ok {
		p.Count = n
	}
	if role.Group == model.GroupService && (spec.EtcdClusterID != "" || slices.Contains(spec.Omit, omitEtcd)) {
		p.Count = 0
	}

	p.Flavor, p.DiskFlavor = s.existing(model.FlavorVM, p.Flavor), s.existing(model.FlavorEphemeralDisk, p.DiskFlavor)
	return model.Pool{NodeGroup: p.NodeGroup, Labels: p.Labels, Taints: p.Taints, Settings: maps.Clone(p.Settings)}
}

func (s Source) poolOf(role model.NodeRole) (_ model.Pool, had bool) {
	isRecorded := s.original.ImageID != ""
	switch role.Group {
	case model.GroupControlPlane:
		return model.Pool{NodeGroup: s.original.ControlPlane}, isRecorded
	case model.GroupService:
		return model.Pool{NodeGroup: s.original.Service}, isRecorded
	}

	for _, p := range s.Backup.Pools {
		if p.Role == role.Name || p.Role == "" && role.Group == model.GroupWorkers {
			return p, true
		}
	}
	return model.Pool{}, false
}

func (s Source) existing(kind, flavor string) string {
	if flavor == "" {
		return ""
	}
	if _, err := tenancy.FlavorNamed(s.store, kind, flavor, ""); err != nil {
		return ""
	}
	return flavor
}

// These can be in ClusterCreateSpec.Omit, like the fields of the options and of outbound access.
const (
	omitSubnets = "additionalSubnetIds"
	omitEtcd    = "etcdCount"
)

func checkOmitted(names []string) error {
	known := []string{omitSubnets, omitEtcd}
	for _, t := range []reflect.Type{reflect.TypeFor[model.ClusterOptions](), reflect.TypeFor[model.Egress]()} {
		for f := range t.Fields() {
			known = append(known, nameOf(f))
		}
	}

	for _, name := range names {
		if !slices.Contains(known, name) {
			return model.Errorf(model.CodeInvalidEntity, "omit: a copy cannot leave out %q", model.Clip(name)).
				WithAction("choose among %s", strings.Join(known, ", "))
		}
	}
	return nil
}

// inherit fills the empty fields of a struct, except the omitted ones.
func inherit[T any](request *T, original T, omitted []string) {
	to, from := reflect.ValueOf(request).Elem(), reflect.ValueOf(original)
	for f := range to.Type().Fields() {
		if field := to.FieldByIndex(f.Index); field.IsZero() && !slices.Contains(omitted, nameOf(f)) {
			field.Set(from.FieldByIndex(f.Index))
		}
	}
}

func nameOf(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}
