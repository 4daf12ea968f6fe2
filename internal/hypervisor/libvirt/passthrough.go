package libvirt

import (
	"slices"

	rpc "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/model"
)

// pciFunctions returns all PCI devices of the host. It returns none if libvirt's driver for them is not installed.
func pciFunctions(r *request) (all []pciFunction, _ error) {
	refs, _, err := r.ConnectListAllNodeDevices(1, uint32(rpc.ConnectListNodeDevicesCapPciDev))
	if err != nil {
		return nil, ignoreAnswer(err)
	}
	for _, ref := range refs {
		doc, err := parse[libvirtxml.NodeDevice](r.NodeDeviceGetXMLDesc(ref.Name, 0))
		if err == nil {
			all = append(all, functionOf(doc))
		} else if !hasCode(err, rpc.ErrNoNodeDevice) { // it was just removed
			return nil, err
		}
	}
	return all, nil
}

// offeredDevices returns the devices for the host's facts.
func offeredDevices(r *request) ([]model.HostDevice, error) {
	functions, err := pciFunctions(r)
	cards, _ := cardsOf(functions)
	if len(cards) == 0 {
		return nil, err
	}
	domains, err := r.domains()
	return countCards(withoutForeign(cards, domains)), err
}

func (in *inspection) checkDevices() error {
	functions, err := pciFunctions(in.request)
	_, findings := cardsOf(functions)
	for _, f := range findings {
		in.add("devices", f.Severity, f.Message, f.Action)
	}
	return err
}

// powerOn starts a stopped VM. Its cards are chosen at each start, because a change of the host's
// hardware can give their addresses to other devices. If another server takes a card first, libvirt refuses.
func powerOn(r *request, dom *domain) error {
	if len(dom.record.Devices) == 0 {
		return r.DomainCreate(dom.ref)
	}
	return r.locked("devices", func() error {
		if err := assignCards(r, dom); err != nil {
			return err
		}
		return r.DomainCreate(dom.ref)
	})
}

func assignCards(r *request, dom *domain) error {
	functions, err := pciFunctions(r)
	if err != nil {
		return err
	}
	domains, err := r.domains()
	if err != nil {
		return err
	}
	// An interrupted request may have started the VM, which then must not compete with itself.
	domains = slices.DeleteFunc(domains, func(other *domain) bool { return other.id() == dom.id() })
	cards, _ := cardsOf(functions)
	chosen, missing := chooseCards(dom, cards, domains)
	if len(missing) > 0 {
		return r.driver.host.Errorf(model.CodeInsufficientCapacity, "is missing %s for VM %s", missing, dom.record.Name).
			WithAction("ask an operator to run 'pleiad host check HOST'")
	}
	doc, err := parse[libvirtxml.Domain](r.DomainGetXMLDesc(dom.ref, rpc.DomainXMLInactive))
	if err != nil || slices.Equal(chosen, passedThrough(doc)) {
		return err
	}
	doc.Devices.Hostdevs = slices.DeleteFunc(doc.Devices.Hostdevs, func(h libvirtxml.DomainHostdev) bool { return h.SubsysPCI != nil })
	for _, a := range chosen {
		source := &libvirtxml.DomainAddressPCI{Domain: &a.domain, Bus: &a.bus, Slot: &a.slot, Function: &a.function}
		doc.Devices.Hostdevs = append(doc.Devices.Hostdevs, libvirtxml.DomainHostdev{
			Managed: "no", SubsysPCI: &libvirtxml.DomainHostdevSubsysPCI{Source: &libvirtxml.DomainHostdevSubsysPCISource{Address: source}},
		})
	}
	_, err = r.DomainDefineXML(toXML(&doc))
	return err
}

// passedThrough returns the host's functions that a definition has, also as network interfaces.
func passedThrough(doc libvirtxml.Domain) (all []pciAddress) {
	if doc.Devices == nil {
		return nil
	}
	add := func(source *libvirtxml.DomainHostdevSubsysPCISource) {
		if source != nil && source.Address != nil {
			all = append(all, addressOf(source.Address.Domain, source.Address.Bus, source.Address.Slot, source.Address.Function))
		}
	}
	for _, h := range doc.Devices.Hostdevs {
		if h.SubsysPCI != nil {
			add(h.SubsysPCI.Source)
		}
	}
	for _, nic := range doc.Devices.Interfaces {
		if nic.Source != nil && nic.Source.Hostdev != nil {
			add(nic.Source.Hostdev.PCI)
		}
	}
	return all
}
