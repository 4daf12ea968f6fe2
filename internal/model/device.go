package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// MaxDevices is the largest number of PCI devices that a flavor can ask for.
const MaxDevices = 16

// Devices are numbers of PCI devices, by their PCI ID. Its methods do not change it.
type Devices map[string]int

// PCIID spells the ID of a PCI device, such as 10de:20b5.
func PCIID(vendor, device uint16) string { return fmt.Sprintf("%04x:%04x", vendor, device) }

// IDs returns the PCI IDs, sorted.
func (d Devices) IDs() []string { return slices.Sorted(maps.Keys(d)) }

// Total returns the number of all devices.
func (d Devices) Total() (n int) {
	for _, count := range d {
		n += count
	}
	return n
}

// Add returns d plus o.
func (d Devices) Add(o Devices) Devices { return d.plus(o, 1) }

// Sub returns what d has more than o, or nil.
func (d Devices) Sub(o Devices) Devices { return d.plus(o, -1) }

func (d Devices) plus(o Devices, sign int) Devices {
	if len(o) == 0 {
		return d
	}
	sum := Devices{}
	maps.Copy(sum, d)
	for id, count := range o {
		if sum[id] += sign * count; sum[id] <= 0 {
			delete(sum, id)
		}
	}
	if len(sum) == 0 {
		return nil
	}
	return sum
}

// Covers reports whether d has all devices of o.
func (d Devices) Covers(o Devices) bool {
	for id, count := range o {
		if d[id] < count {
			return false
		}
	}
	return true
}

// String returns a text such as "2 x 10de:20b5, 1 x 15b3:101b".
func (d Devices) String() string {
	var parts []string
	for _, id := range d.IDs() {
		parts = append(parts, fmt.Sprintf("%d x %s", d[id], id))
	}
	return strings.Join(parts, ", ")
}

// Accepted validates the devices that a flavor asks for, and returns them with IDs in the usual spelling.
func (d Devices) Accepted() (Devices, error) {
	var accepted Devices
	for _, text := range d.IDs() {
		id, err := input.PCIID(text)
		switch count := d[text]; {
		case err != nil:
			return nil, Errorf(CodeInvalidEntity, "devices: %v", err).WithAction("copy the ID from 'pleiad host show HOST', or from 'lspci -nn' on the host")
		case accepted[id] > 0:
			return nil, Errorf(CodeInvalidEntity, "devices: %s is listed twice", id).WithAction("list it once, with the whole number")
		case count < 1 || count > MaxDevices-accepted.Total():
			return nil, Errorf(CodeInvalidEntity, "devices: each number must be at least 1, and their sum at most %d (was %d for %s)", MaxDevices, count, id)
		}
		accepted = accepted.Add(Devices{id: d[text]})
	}
	return accepted, nil
}

// ParseDevices reads items such as 10de:20b5=2. An ID without a number counts once.
func ParseDevices(items []string) (all Devices, _ error) {
	for _, item := range items {
		text, number, counted := strings.Cut(item, "=")
		id, err := input.PCIID(text)
		if err != nil {
			return nil, err
		}
		count := int64(1)
		if counted {
			if count, err = input.Count(number); err != nil || count < 1 || count > MaxDevices {
				return nil, fmt.Errorf("the number of %s must be 1 to %d (was %q)", id, MaxDevices, Clip(number))
			}
		}
		all = all.Add(Devices{id: int(count)})
	}
	return all, nil
}

// HostDevice is a model of PCI device that a host can pass through to VMs.
type HostDevice struct {
	ID    string `json:"id" example:"10de:20b5" doc:"PCI ID: the vendor and the model."`
	Name  string `json:"name,omitempty"`
	Count int    `json:"count" doc:"Number of such devices for Pleiad's VMs, in use or free."`
	PerVM int    `json:"perVm,omitempty" doc:"Largest number in one of the host's machines, if it has several."`
}

// Offers reports whether a host without any VM would have the devices for one.
func (f HostFacts) Offers(wanted Devices) bool {
	hasAll := func(s MachineSize) bool { return s.Devices.Covers(wanted) }
	return slices.ContainsFunc(f.Sizes, hasAll) || LargestShare(f.Devices).Covers(wanted)
}

// CountDevices returns the numbers of a host's devices.
func CountDevices(all []HostDevice) (counts Devices) {
	for _, d := range all {
		counts = counts.Add(Devices{d.ID: d.Count})
	}
	return counts
}

// LargestShare returns the most of a host's devices that one VM can have.
func LargestShare(all []HostDevice) (counts Devices) {
	for _, d := range all {
		if d.PerVM > 0 {
			d.Count = d.PerVM
		}
		counts = counts.Add(Devices{d.ID: d.Count})
	}
	return counts
}
