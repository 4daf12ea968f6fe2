package libvirt

import (
	"fmt"
	"testing"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
)

func TestCardsOf(t *testing.T) {
	at := func(bus, function uint, id, driver string) pciFunction {
		return pciFunction{address: pciAddress{bus: bus, function: function}, id: id, driver: driver, isGPU: id == "gpu", isBridge: id == "bridge"}
	}
	for name, c := range map[string]struct {
		group          []pciFunction
		cards, finding string
	}{
		"with its audio function":   {[]pciFunction{at(1, 1, "audio", vfio), at(1, 0, "gpu", vfio)}, "[{gpu [0000:01:00.0 0000:01:00.1]}]", ""},
		"behind a bridge":           {[]pciFunction{at(0, 0, "bridge", "pcieport"), at(1, 0, "gpu", vfio)}, "[{gpu [0000:01:00.0]}]", ""},
		"beside an unused function": {[]pciFunction{at(1, 0, "gpu", vfio), at(1, 1, "audio", "")}, "[{gpu [0000:01:00.0]}]", ""},
		"beside a used function":    {[]pciFunction{at(1, 0, "gpu", vfio), at(1, 1, "audio", "snd_hda_intel")}, "[]", "the host's driver snd_hda_intel"},
		"beside another card":       {[]pciFunction{at(1, 0, "gpu", vfio), at(2, 0, "gpu", vfio)}, "[]", "0000:02:00.0, which is another card"},
		"used by the host":          {[]pciFunction{at(1, 0, "gpu", "nouveau"), at(1, 1, "audio", "")}, "[]", "not bound to vfio-pci"},
	} {
		for i := range c.group {
			for _, member := range c.group {
				c.group[i].group = append(c.group[i].group, member.address)
			}
		}
		cards, findings := cardsOf(c.group)
		var got []string
		for _, card := range cards {
			got = append(got, fmt.Sprint("{", card.id, " ", card.functions, "}"))
		}
		equal(t, name, fmt.Sprint(got), c.cards)
		equal(t, name+": findings", len(findings), min(1, len(c.finding)))
		contains(t, fmt.Sprint(findings), c.finding)
	}
}

func TestChooseCards(t *testing.T) {
	var cards []card
	for bus := range uint(5) {
		cards = append(cards, card{id: "gpu", functions: []pciAddress{{bus: bus}}})
	}
	with := func(bus uint, state rpc.DomainState) *domain {
		id := uuid.New()
		return &domain{ref: rpc.Domain{UUID: rpc.UUID(id)}, record: record{ID: id.String()}, state: state, functions: []pciAddress{{bus: bus}}}
	}
	foreign, running, stopped, vm := with(0, rpc.DomainShutoff), with(1, rpc.DomainRunning), with(2, rpc.DomainShutoff), with(4, rpc.DomainShutoff)
	foreign.record = record{}
	for _, want := range []string{"[4] ", "[4 3] ", "[4 3 2] ", "[4 3 2] 1 x gpu"} {
		vm.record.Devices = append(vm.record.Devices, "gpu")
		chosen, missing := chooseCards(vm, cards, []*domain{foreign, running, stopped})
		var buses []uint
		for _, a := range chosen {
			buses = append(buses, a.bus)
		}
		equal(t, "cards and what is missing", fmt.Sprint(buses, " ", missing), want)
	}
}
