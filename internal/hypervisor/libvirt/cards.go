package libvirt

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// vfio is the kernel's driver for devices that VMs can take. Pleiad never takes one from another driver.
const vfio = "vfio-pci"

// pciAddress is the place of a function of a PCI device.
type pciAddress struct{ domain, bus, slot, function uint }

func addressOf(domain, bus, slot, function *uint) pciAddress {
	zero := new(uint)
	return pciAddress{*cmp.Or(domain, zero), *cmp.Or(bus, zero), *cmp.Or(slot, zero), *cmp.Or(function, zero)}
}

func (a pciAddress) String() string {
	return fmt.Sprintf("%04x:%02x:%02x.%x", a.domain, a.bus, a.slot, a.function)
}

func (a pciAddress) sameSlot(o pciAddress) bool {
	o.function = a.function
	return a == o
}

// pciFunction is what the host's kernel sees as one device.
type pciFunction struct {
	address          pciAddress
	id, name, driver string
	isBridge, isGPU  bool
	// group has the functions that the IOMMU cannot keep apart from this one, and this one.
	group []pciAddress
}

func functionOf(doc libvirtxml.NodeDevice) pciFunction {
	number := func(text string) int64 {
		n, _ := strconv.ParseInt(text, 0, 32) // 0 if it is missing
		return n
	}
	pci := cmp.Or(doc.Capability.PCI, &libvirtxml.NodeDevicePCICapability{})
	class, vendor := number(pci.Class), number(pci.Vendor.ID)
	f := pciFunction{
		address: addressOf(pci.Domain, pci.Bus, pci.Slot, pci.Function),
		id:      model.PCIID(uint16(vendor), uint16(number(pci.Product.ID))), name: strings.TrimSpace(pci.Product.Name),
		isBridge: class>>8 == 0x0604, isGPU: driverkit.GPUVendor(class, vendor) != "",
	}
	if doc.Driver != nil {
		f.driver = doc.Driver.Name
	}
	if pci.IOMMUGroup != nil {
		for _, a := range pci.IOMMUGroup.Address {
			f.group = append(f.group, addressOf(a.Domain, a.Bus, a.Slot, a.Function))
		}
	}
	return f
}

// card is what a VM gets for a device: an IOMMU group, such as a GPU with its audio function.
// It has the ID of its first function.
type card struct {
	id, name  string
	functions []pciAddress
}

// cardsOf returns the cards that VMs can take, and findings about those that they cannot.
func cardsOf(all []pciFunction) (cards []card, findings []model.Finding) {
	slices.SortFunc(all, func(a, b pciFunction) int { return cmp.Compare(a.address.String(), b.address.String()) })
	seen := map[pciAddress]bool{}
	for _, f := range all {
		switch {
		case seen[f.address]:
		case f.driver == vfio:
			c, problem := cardOf(f, all)
			for _, a := range c.functions {
				seen[a] = true
			}
			if problem != nil {
				findings = append(findings, *problem)
			} else {
				cards = append(cards, c)
			}
		case f.isGPU:
			findings = append(findings, model.Finding{
				Severity: model.SeverityOK, Message: fmt.Sprintf("the GPU %s at %s is not for VMs, because it is not bound to %s", f.id, f.address, vfio),
			})
		}
	}
	return cards, findings
}

// cardOf returns the card that starts with a function, and what keeps VMs from using it.
func cardOf(first pciFunction, all []pciFunction) (c card, problem *model.Finding) {
	c = card{id: first.id, name: first.name}
	refuse := func(other pciFunction, why, action string) {
		problem = &model.Finding{Severity: model.SeverityWarning, Action: action,
			Message: fmt.Sprintf("%s at %s is not for VMs: it shares an IOMMU group with %s, which %s", first.id, first.address, other.address, why)}
	}
	for _, f := range all {
		switch {
		case f.address != first.address && (f.isBridge || !slices.Contains(first.group, f.address)):
		case f.driver == vfio:
			c.functions = append(c.functions, f.address)
			if !f.address.sameSlot(first.address) {
				refuse(f, "is another card", "move one of them to another slot, or enable ACS in the firmware")
			}
		case f.driver != "" && f.driver != "pci-stub":
			refuse(f, "the host's driver "+f.driver+" uses", "bind that to "+vfio+" too, or move the card to another slot")
		}
	}
	return c, problem
}

// usedBy reports whether a domain has a function of the card, now or at its next start.
func (c card) usedBy(dom *domain) bool {
	return slices.ContainsFunc(c.functions, func(a pciAddress) bool { return slices.Contains(dom.functions, a) })
}

// withoutForeign leaves out the cards of the operator's own domains, even stopped ones.
func withoutForeign(cards []card, domains []*domain) []card {
	return slices.DeleteFunc(slices.Clone(cards), func(c card) bool {
		return slices.ContainsFunc(domains, func(dom *domain) bool { return !dom.ours() && c.usedBy(dom) })
	})
}

// countCards returns the cards as the host's facts list them.
func countCards(cards []card) (devices []model.HostDevice) {
	for _, c := range cards {
		if i := slices.IndexFunc(devices, func(d model.HostDevice) bool { return d.ID == c.id }); i >= 0 {
			devices[i].Count++
		} else {
			devices = append(devices, model.HostDevice{ID: c.id, Name: c.name, Count: 1})
		}
	}
	return devices
}

// chooseCards returns the functions for a stopped VM, and the devices that are missing. A VM keeps
// its cards if it can, and takes those of another stopped VM only as a last resort.
func chooseCards(vm *domain, cards []card, domains []*domain) (chosen []pciAddress, missing model.Devices) {
	const own, free, lent, busy = 0, 1, 2, 3
	rank := func(c card) int {
		switch {
		case slices.ContainsFunc(domains, func(dom *domain) bool { return dom.active() && c.usedBy(dom) }):
			return busy
		case c.usedBy(vm):
			return own
		case slices.ContainsFunc(domains, c.usedBy):
			return lent
		}
		return free
	}
	missing, cards = vm.record.devices(), withoutForeign(cards, domains)
	slices.SortStableFunc(cards, func(a, b card) int { return cmp.Compare(rank(a), rank(b)) })
	for _, c := range cards {
		if missing[c.id] > 0 && rank(c) != busy {
			chosen, missing = append(chosen, c.functions...), missing.Sub(model.Devices{c.id: 1})
		}
	}
	return chosen, missing
}
