package libvirt

import (
	"context"
	"fmt"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/model"
)

// We define our own network filters, because libvirt's clean-traffic is in an optional package.
// All VMs of a host share them, so other rules need other names.
const (
	macFilter  = "pleiad-mac"
	ipv4Filter = "pleiad-ipv4-only"

	macRules = `
<rule direction="out" priority="100" action="drop"><mac match="no" srcmacaddr="$MAC"/></rule>
<rule direction="out" priority="100" action="drop"><arp match="no" arpsrcmacaddr="$MAC"/></rule>`

	ipv4Rules = `
<rule direction="out" priority="200" action="accept"><ip srcipaddr="$IP"/></rule>
<rule direction="out" priority="200" action="accept"><arp arpsrcipaddr="$IP"/></rule>
<rule direction="out" priority="300" action="drop"><mac/></rule>`
)

var filterRules = map[string]string{macFilter: macRules, ipv4Filter: macRules + ipv4Rules}

// filterOf returns the filter of an interface, or nil. We do not know an address from DHCP.
func filterOf(n model.VMNetwork) *libvirtxml.DomainInterfaceFilterRef {
	switch {
	case !n.Filtered:
		return nil
	case n.IPAddress == "":
		return &libvirtxml.DomainInterfaceFilterRef{Filter: macFilter}
	}
	ref := &libvirtxml.DomainInterfaceFilterRef{Filter: ipv4Filter}
	for _, address := range append([]string{n.IPAddress}, n.Floating...) {
		ref.Parameters = append(ref.Parameters, libvirtxml.DomainInterfaceFilterParam{Name: "IP", Value: address})
	}
	return ref
}

// ensureFilter defines the filter of an interface unless the host has it.
func ensureFilter(r *request, n model.VMNetwork) error {
	ref := filterOf(n)
	if ref == nil {
		return nil
	}
	_, err := r.NwfilterLookupByName(ref.Filter)
	if hasCode(err, rpc.ErrNoNwfilter) {
		id := uuid.NewSHA1(uuid.NameSpaceURL, []byte(ref.Filter)) // lets concurrent definitions succeed
		_, err = r.NwfilterDefineXML(fmt.Sprintf(`<filter name=%q chain="root"><uuid>%s</uuid>%s</filter>`, ref.Filter, id, filterRules[ref.Filter]))
	}
	if isAnswer(err) {
		return r.errorf("cannot define network filter %s: %v", ref.Filter, err).
			WithAction("install and start libvirt's nwfilter driver, or use an unfiltered subnet")
	}
	return err
}

// SetFloating implements hypervisor.Filters.
func (d *Driver) SetFloating(ctx context.Context, id string, n model.VMNetwork) error {
	return d.changeVM(ctx, "change the address filter of VM", id, changeTimeout, func(r *request, dom *domain) error {
		for scope, device := range dom.firstNIC {
			device.FilterRef = filterOf(n)
			if err := r.DomainUpdateDeviceFlags(dom.ref, toXML(&device), scope); err != nil {
				return err
			}
		}
		return nil
	})
}
