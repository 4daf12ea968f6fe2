package objects

import (
	"cmp"
	"strings"

	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindZone] = &noun[model.Zone, *manifest.Zone]{
		kind: "availability-zone", path: "/availabilityzones", stored: store.Zones,
		id:       func(o *model.Zone) string { return o.ID },
		key:      func(_ View, o *model.Zone) manifest.Key { return manifest.Key{Kind: manifest.KindZone, Name: o.Name} },
		lookup:   func(v View, k manifest.Key) []*model.Zone { return named(v, store.Zones, k.Name) },
		describe: func(_ View, z *model.Zone) *manifest.Zone { return manifest.Carry[manifest.Zone](z) },
		create: func(_ View, d *manifest.Zone) (*Operation, error) {
			return post("/availabilityzones", manifest.Carry[model.ZoneCreateSpec](d)), nil
		},
	}
}

func init() {
	nouns[manifest.KindHost] = &noun[model.Host, *manifest.Host]{
		kind: "host", path: "/hosts", stored: store.Hosts,
		id: func(o *model.Host) string { return o.ID },
		key: func(_ View, h *model.Host) manifest.Key {
			return manifest.Key{Kind: manifest.KindHost, Name: h.Title()}
		},
		describe: describeHost, align: alignHost, create: createHost, update: updateHost,
	}
}

// passwordOf returns "" for a host that needed its password only once.
func passwordOf(v View, h *model.Host) string {
	return string(get(v, store.Secrets, h.ID).Values["password"])
}

func describeHost(v View, h *model.Host) *manifest.Host {
	d := manifest.Carry[manifest.Host](h)
	d.Name, d.Zone = h.Title(), v.Path(manifest.KindZone, h.AvailabilityZone)
	if h.TenantID != "" {
		d.Tenant = new(v.Path(manifest.KindTenant, h.TenantID))
	}
	if passwordOf(v, h) != "" {
		d.Password = manifest.Placeholder(d.Key(), "password")
	}
	return d
}

func alignHost(v View, h *model.Host, want, have *manifest.Host) error {
	if given, err := input.HostAddress(want.Address); err == nil && want.Address != h.Address {
		want.Address, want.Username = given.Address, cmp.Or(want.Username, given.Username)
	}
	want.Driver, want.Fingerprint = strings.ToLower(want.Driver), hosts.NormalizeFingerprint(want.Fingerprint)
	have.Password = manifest.Placeholder(have.Key(), "password")
	v.reveal(&have.Password, passwordOf(v, h), EntityOf(manifest.KindHost, h.ID))
	return nil
}

// reveal lets a secret be compared, but only for a user who could replace it. Others could test guesses.
func (v View) reveal(s *manifest.Secret, value string, of model.Entity) {
	if v.May(policy.Change, of) {
		s.Value = value
	}
}

func createHost(v View, d *manifest.Host) (*Operation, error) {
	spec := manifest.Carry[model.HostCreateSpec](d)
	spec.Password, spec.AvailabilityZone = d.Password.Value, v.ID(manifest.KindZone, d.Zone)
	if d.Tenant != nil {
		spec.TenantID = v.ID(manifest.KindTenant, *d.Tenant)
	}
	if len(spec.UsageTags) == 0 {
		spec.UsageTags = []string{model.UsageCloud}
	}
	if goesByAddress := strings.HasPrefix(d.Name, d.Address) && hosts.CheckName(d.Name) != nil; goesByAddress {
		spec.Name = ""
	}
	return post(systemPath+"/hosts", spec).says("register the host"), nil
}

func updateHost(v View, _ *model.Host, want *manifest.Host, changed manifest.Differences) (*Operation, error) {
	spec, covered := manifest.CarryChanged[model.HostUpdateSpec](want, changed)
	if len(changed.In("password")) > 0 {
		spec.Password = want.Password.Value
	}
	if len(changed.In("tenant")) > 0 {
		spec.TenantID = new(v.ID(manifest.KindTenant, *want.Tenant))
	}
	return cmp.Or(
		patch(spec).says("change the settings").removing(covered, changed.In("password"), changed.In("tenant")),
		post("/set_availability_zone", model.HostSetAvailabilityZoneOperation{AvailabilityZoneID: v.ID(manifest.KindZone, want.Zone)}).
			says("set the zone").removing(changed.In("zone")),
	), nil
}
