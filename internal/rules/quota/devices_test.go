package quota

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestDevicesCount(t *testing.T) {
	flavor := &model.Flavor{Kind: model.FlavorVM, Name: "gpu", Devices: model.Devices{"10de:20b5": 2, "15b3:1017": 1}}
	cost, err := VMCost(flavor)
	if err != nil {
		t.Fatal(err)
	}
	charges := ChargesOf([]*model.Flavor{flavor})
	for text, fits := range map[string]bool{
		"vm.device 3": true, "vm.device 2 COUNT": false, "vm.device.10de-20b5 2": true,
		"vm.device.10DE-20B5 1": false, "vm.device.10de:20B5 1": false, "vm.device.15b3:1017=0": false,
	} {
		accepted, err := charges.Accept("limits", lines(t, text), nil, nil)
		limits, _ := Parse("limits", accepted)
		if warnings := charges.LimitWarnings(accepted); err != nil || len(warnings) > 0 {
			t.Errorf("%s: got %v, %v, want it accepted", text, err, warnings)
		}
		if err := Check(limits, nil, cost); (err == nil) != fits {
			t.Errorf("%s: got %v, want that the flavor fits: %t", text, err, fits)
		}
	}
}
