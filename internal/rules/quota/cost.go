package quota

import (
	"maps"

	"github.com/pleiad/pleiad/internal/model"
)

// Keys that a flavor of kind vm must have in its cost.
const (
	KeyCPU    = "vm.cpu"
	KeyMemory = "vm.memory"

	capacitySuffix = ".capacity"
	countSuffix    = ".count" // Photon 1.2 counts objects under this name
	flavorInfix    = ".flavor."
)

// ValidateFlavor checks the cost of a flavor of the given kind. It returns InvalidEntity
// for malformed lines, and InvalidFlavorSpecification for lines that do not match the kind.
func ValidateFlavor(kind string, cost []model.QuotaLineItem) error {
	s, err := Parse("cost", cost)
	if err != nil {
		return err
	}
	switch kind {
	case model.FlavorVM:
		for _, need := range []struct{ key, unit string }{{KeyCPU, "in COUNT"}, {KeyMemory, "in GB, MB, KB or B"}} {
			if s[need.key].IsZero() {
				return model.Errorf(model.CodeInvalidFlavorSpec, "cost of a flavor of kind %s must include %s, %s and greater than 0",
					kind, need.key, need.unit)
			}
		}
	case model.FlavorEphemeralDisk, model.FlavorPersistentDisk:
		if _, ok := s[kind+capacitySuffix]; ok {
			return model.Errorf(model.CodeInvalidFlavorSpec,
				"cost of a flavor of kind %s must not include %s: the size is set when a disk is created", kind, kind+capacitySuffix)
		}
	default:
		return model.Errorf(model.CodeInvalidEntity, "kind must be %s, %s or %s (was %q)",
			model.FlavorVM, model.FlavorEphemeralDisk, model.FlavorPersistentDisk, model.Clip(kind))
	}
	if _, ok := s[KeyPercent]; ok {
		return model.Errorf(model.CodeInvalidFlavorSpec, "cost must not include %s, which is only for the limits of projects", KeyPercent)
	}
	return nil
}

// VMCost returns the cost of a VM: the flavor's cost plus 1 COUNT for each of "vm",
// "vm.count" and "vm.flavor.NAME", and its devices. Many of Photon's flavors already include
// these keys; then the flavor's value counts.
func VMCost(f *model.Flavor) (Set, error) {
	own, err := costOf(model.FlavorVM, f.Name, f.Cost)
	if err != nil {
		return nil, err
	}
	s := deviceCost(f.Devices)
	maps.Copy(s, own)
	return s, nil
}

// deviceCost counts each device twice: as KeyDevices, and under a key for its model.
func deviceCost(devices model.Devices) Set {
	s := Set{}
	for id, count := range devices {
		s[KeyDevices], s[deviceKey(id)] = Count(int64(devices.Total())), Count(int64(count))
	}
	return s
}

// DiskCost returns the cost of a disk: the flavor's cost, 1 COUNT for each of KIND,
// "KIND.count" and "KIND.flavor.NAME" unless the flavor includes them, and the size as
// "KIND.capacity".
func DiskCost(kind, flavorName string, cost []model.QuotaLineItem, capacityGB int) (Set, error) {
	s, err := costOf(kind, flavorName, cost)
	if err != nil {
		return nil, err
	}
	size, refusal := Of(float64(capacityGB), model.UnitGB)
	if refusal != "" {
		return nil, model.Errorf(model.CodeInvalidEntity, "capacityGb %s", refusal)
	}
	s[kind+capacitySuffix] = size
	return s, nil
}

// ImageCost returns the cost of an image that was made from a VM. Its size is rounded up to whole GB.
func ImageCost(bytes int64) Set {
	const gb = 1 << 30
	return Set{"image" + countSuffix: Count(1), "image" + capacitySuffix: Bytes((bytes+gb-1)/gb*gb, model.UnitGB)}
}

func costOf(kind, flavorName string, cost []model.QuotaLineItem) (Set, error) {
	s, err := Parse("cost", cost)
	if err != nil {
		return nil, err
	}
	for _, k := range []string{kind, kind + countSuffix, kind + flavorInfix + flavorName} {
		if _, ok := s[k]; !ok {
			s[k] = Count(1)
		}
	}
	return s, nil
}

// Capacity returns the host capacity that corresponds to a cost.
func Capacity(cost Set) model.Capacity {
	return model.Capacity{
		MilliCPU: cost[KeyCPU].n,
		Memory:   cost[KeyMemory].n,
		Disk:     cost[model.FlavorEphemeralDisk+capacitySuffix].n + cost[model.FlavorPersistentDisk+capacitySuffix].n,
	}
}
