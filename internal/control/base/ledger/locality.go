package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// Locality translates the affinities of a VM or disk into constraints for its placement.
type Locality struct {
	Store     store.Reader
	ProjectID string
	Node      *placement.Node
}

// Near applies affinities, and rejects any whose kind is not listed in kinds.
func (l Locality) Near(specs []model.LocalitySpec, kinds ...string) error {
	for i, s := range specs {
		field := fmt.Sprintf("affinities[%d]", i)
		if !slices.Contains(kinds, s.Kind) {
			return model.Errorf(model.CodeInvalidEntity, "%s.kind must be one of %s (was %q)", field, strings.Join(kinds, ", "), model.Clip(s.Kind))
		}
		if err := l.near(s, field); err != nil {
			return err
		}
	}
	return nil
}

func (l Locality) near(s model.LocalitySpec, field string) error {
	switch s.Kind {
	case "portGroup":
		return l.onPortGroup(s.ID)
	case "availabilityZone":
		if _, err := store.Lookup(l.Store, store.Zones, s.ID, model.CodeAvailabilityZoneNotFound); err != nil {
			return err
		}
		if len(l.Node.Zones) > 0 && !slices.Contains(l.Node.Zones, s.ID) {
			return model.Errorf(model.CodeUnfulfillableAffinities, "%s: only one availability zone can be named", field)
		}
		l.Node.Zones = []string{s.ID}
		return nil
	}
	hosts, datastore, err := l.find(s)
	if err != nil {
		return err
	}
	if len(l.Node.Hosts) > 0 {
		hosts = slices.DeleteFunc(hosts, func(id string) bool { return !slices.Contains(l.Node.Hosts, id) })
	}
	if len(hosts) == 0 || datastore != "" && l.Node.Datastore != "" && l.Node.Datastore != datastore {
		code := map[string]model.Code{"host": model.CodeMoreThanOneHostAffinity, "disk": model.CodeUnfulfillableDisks}[s.Kind]
		if code == "" {
			code = model.CodeUnfulfillableAffinities
		}
		return model.Errorf(code, "%s: %s %s conflicts with an earlier affinity", field, s.Kind, model.Clip(s.ID)).
			WithAction("use affinities that refer to the same host and datastore")
	}
	l.Node.Hosts = hosts
	if datastore != "" {
		l.Node.Datastore = datastore
	}
	return nil
}

// find returns the hosts of an affinity's target, and its datastore if that matters.
func (l Locality) find(s model.LocalitySpec) (hosts []string, datastore string, err error) {
	switch s.Kind {
	case "disk":
		d, err := store.Lookup(l.Store, store.Disks, s.ID, model.CodeDiskNotFound)
		if err == nil && d.ProjectID != l.ProjectID {
			err = model.Errorf(model.CodeDiskNotFound, "the project has no disk %s", model.Clip(s.ID)).With("id", model.Clip(s.ID))
		}
		if err != nil {
			return nil, "", err
		}
		return HostsOf(l.Store, d), "", nil
	case "vm":
		v, err := store.Lookup(l.Store, store.VMs, s.ID, model.CodeVMNotFound)
		if err == nil && v.ProjectID != l.ProjectID {
			err = model.Errorf(model.CodeVMNotFound, "the project has no VM %s", model.Clip(s.ID)).With("id", model.Clip(s.ID))
		}
		if err != nil {
			return nil, "", err
		}
		if shared := SharedDatastore(l.Store, v.HostID, v.Datastore); shared != nil {
			return []string{v.HostID}, shared.SharedID, nil
		}
		return []string{v.HostID}, v.Datastore, nil
	case "datastore":
		d, err := store.Lookup(l.Store, store.Datastores, s.ID, model.CodeDatastoreNotFound)
		if err != nil {
			return nil, "", err
		}
		return d.HostIDs(), cmp.Or(d.SharedID, d.Name), nil
	default: // a host, by address (as in Photon), name or id
		h, err := store.Hosts.Find(l.Store, "address", store.Key(s.ID))
		if err != nil {
			h, err = store.Hosts.FindName(l.Store, store.Key(s.ID))
		}
		if err != nil {
			h, err = store.Lookup(l.Store, store.Hosts, s.ID, model.CodeHostNotFound)
		}
		if err != nil {
			return nil, "", err
		}
		return []string{h.ID}, "", nil
	}
}

// onPortGroup pins the first interface that can use a port group to that port group.
func (l Locality) onPortGroup(name string) error {
	for i, groups := range l.Node.Networks {
		if slices.Contains(groups, name) {
			l.Node.Networks[i] = []string{name}
			return nil
		}
	}
	return model.Errorf(model.CodeUnfulfillableAffinities, "affinities: none of the VM's subnets has port group %q", model.Clip(name)).
		WithAction("name a subnet that has it")
}

// Far applies anti-affinities.
func (l Locality) Far(specs []model.LocalitySpec) error {
	for i, s := range specs {
		switch s.Kind {
		case "availabilityZone":
			if _, err := store.Lookup(l.Store, store.Zones, s.ID, model.CodeAvailabilityZoneNotFound); err != nil {
				return err
			}
			l.Node.NotZones = append(l.Node.NotZones, s.ID)
		case "vm", "host":
			hosts, _, err := l.find(s)
			if err != nil {
				return err
			}
			l.Node.NotHosts = append(l.Node.NotHosts, hosts...)
		default:
			return model.Errorf(model.CodeInvalidEntity, "antiAffinities[%d].kind must be one of vm, host, availabilityZone (was %q)", i, model.Clip(s.Kind))
		}
	}
	return nil
}
