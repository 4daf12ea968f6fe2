package quota

import (
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// KeyFloatingIP counts the floating addresses of add-ons.
const KeyFloatingIP = "floating-ip"

// KeyDevices counts PCI devices of all models.
const KeyDevices = "vm.device"

// deviceKey returns the key for one model, such as vm.device.10de-20b5. Keys have no colons.
func deviceKey(pciID string) string { return KeyDevices + "." + strings.ReplaceAll(pciID, ":", "-") }

// withDeviceKey corrects the spelling of a PCI ID in a key, and leaves other keys alone.
func withDeviceKey(key string) string {
	if text, found := strings.CutPrefix(key, KeyDevices+"."); found && strings.Contains(text, ":") {
		if id, err := input.PCIID(text); err == nil {
			return deviceKey(id)
		}
	}
	return key
}

var flavorKinds = []string{model.FlavorVM, model.FlavorEphemeralDisk, model.FlavorPersistentDisk}

// builtIn has a typical unit for each key that has a meaning without any flavor.
var builtIn = map[string]model.Unit{
	"vm": model.UnitCount, "vm.count": model.UnitCount, KeyCPU: model.UnitCount, KeyMemory: model.UnitGB,
	"ephemeral-disk": model.UnitCount, "ephemeral-disk.count": model.UnitCount, "ephemeral-disk.capacity": model.UnitGB,
	"persistent-disk": model.UnitCount, "persistent-disk.count": model.UnitCount, "persistent-disk.capacity": model.UnitGB,
	"image.count": model.UnitCount, "image.capacity": model.UnitGB,
	KeyFloatingIP: model.UnitCount, KeyPercent: model.UnitCount,
}

var builtInKeys = slices.Sorted(maps.Keys(builtIn))

// otherWords are mistakes that are too short, or too different, to be found by their spelling.
var otherWords = map[string]string{
	"vms": "vm", "image": "image.count", "images": "image.count", "floating-ip.count": KeyFloatingIP,
	"cpu": KeyCPU, "cpus": KeyCPU, "vcpu": KeyCPU, "vcpus": KeyCPU, "cores": KeyCPU, "vm.cup": KeyCPU, "vm.vcpus": KeyCPU, "vm.cores": KeyCPU,
	"memory": KeyMemory, "mem": KeyMemory, "ram": KeyMemory, "vm.mem": KeyMemory, "vm.ram": KeyMemory,
	"ephemeral-disk.size": "ephemeral-disk.capacity", "persistent-disk.size": "persistent-disk.capacity", "image.size": "image.capacity",
}

// builtInKey returns the spelling and a typical unit of a built-in key in any case. The name in
// KIND.flavor.NAME stays as it is.
func builtInKey(key string) (spelled string, unit model.Unit, ok bool) {
	for _, kind := range flavorKinds {
		prefix := kind + flavorInfix
		if len(key) > len(prefix) && strings.EqualFold(key[:len(prefix)], prefix) {
			return prefix + key[len(prefix):], model.UnitCount, true
		}
	}
	spelled = strings.ToLower(key)
	unit, ok = builtIn[spelled]
	return spelled, unit, ok
}

// nearMiss returns the built-in key that another key is probably a mistake for.
func nearMiss(key string) (meant string, found bool) {
	lower := strings.ToLower(key)
	if meant, found = otherWords[lower]; found {
		return meant, true
	}
	head, tail, _ := strings.Cut(lower, ".")
	if !slices.Contains(flavorKinds, head) && head != "image" {
		return input.Closest(lower, builtInKeys)
	}
	// Photon's own keys start with a kind too. Compared as a whole, ephemeral-disk.cost would
	// resemble ephemeral-disk.count.
	if infix, name, ok := strings.Cut(tail, "."); ok && head != "image" {
		_, found = input.Closest(infix, []string{"flavor"})
		return head + flavorInfix + strings.SplitN(key, ".", 3)[2], found && name != ""
	}
	var tails []string
	for _, k := range builtInKeys {
		if rest, ok := strings.CutPrefix(k, head+"."); ok {
			tails = append(tails, rest)
		}
	}
	tail, found = input.Closest(tail, tails)
	return head + "." + tail, found
}

// Charges are the keys that flavors charge, with a typical unit. The unit is empty if flavors
// disagree whether the key is a count or a size.
type Charges map[string]model.Unit

// ChargesOf returns what flavors charge.
func ChargesOf(flavors []*model.Flavor) Charges {
	c := Charges{}
	for _, f := range flavors {
		c[f.Kind+flavorInfix+f.Name] = model.UnitCount
		for key := range deviceCost(f.Devices) {
			c[key] = model.UnitCount
		}
		for _, l := range f.Cost {
			if unit, seen := c[l.Key]; !seen {
				c[l.Key] = l.Unit
			} else if isBytes(unit) != isBytes(l.Unit) {
				c[l.Key] = ""
			}
		}
	}
	return c
}

// meaning returns the known key that a key spells in any case, and its typical unit. It returns other
// keys as they are.
func (c Charges) meaning(key string) (spelled string, unit model.Unit, known bool) {
	spelled, unit, known = builtInKey(key)
	if _, fixed := builtIn[spelled]; fixed {
		return spelled, unit, true
	}
	if !known {
		spelled = key
	}
	if charged, ok := c[spelled]; ok {
		return spelled, charged, true
	}
	for _, other := range c.keys() {
		if strings.EqualFold(other, key) {
			return other, c[other], true
		}
	}
	return spelled, unit, known
}

func (c Charges) keys() []string { return slices.Sorted(maps.Keys(c)) }
