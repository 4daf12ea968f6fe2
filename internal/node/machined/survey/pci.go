package survey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// card is a PCI device.
type card struct {
	address, id string
	class       int64
	gpuVendor   string
}

func (f files) cards() (all []card) {
	const dir = "sys/bus/pci/devices"
	for _, address := range f.list(dir) {
		class, vendor := number(f.read(dir, address, "class")), number(f.read(dir, address, "vendor"))
		id := model.PCIID(uint16(vendor), uint16(number(f.read(dir, address, "device"))))
		all = append(all, card{address: address, id: id, class: class, gpuVendor: driverkit.GPUVendor(class, vendor)})
	}
	return all
}

func (f files) gpus() (all []model.MachineDevice) {
	for _, c := range f.cards() {
		if c.gpuVendor != "" {
			all = append(all, model.MachineDevice{Name: c.address, Model: c.gpuVendor + " " + c.id})
		}
	}
	return limited(all)
}

// usefulClasses leave out the bridges, timers and ports of a chipset, of which a server has hundreds.
var usefulClasses = []string{
	"00ff",         // unclassified
	"0108",         // NVMe
	"02",           // network
	"0400",         // video
	"0580", "1180", // FPGAs
	"0b40", "12", // coprocessors and accelerators
	"0c04", "0c06", // Fibre Channel and InfiniBand
	"10", // encryption
}

func (c card) isUseful() bool {
	class := fmt.Sprintf("%06x", c.class)
	return slices.ContainsFunc(usefulClasses, func(prefix string) bool { return strings.HasPrefix(class, prefix) })
}

// devices counts what flavors can ask for.
func (f files) devices() (counts model.Devices) {
	for _, c := range f.cards() {
		fits := len(counts) < model.MaxMachineItems || counts[c.id] > 0
		if fits && (c.gpuVendor != "" || c.isUseful()) {
			counts = counts.Add(model.Devices{c.id: 1})
		}
	}
	return counts
}
