package lxd

import (
	"encoding/json"
	"net/netip"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// FuzzInstance reads an instance and its state from any server.
func FuzzInstance(f *testing.F) {
	f.Add([]byte(`{"type":"sync","status_code":200,"metadata":{}}`))
	f.Add([]byte(`{"name":"pleiad-1","status_code":103,"config":{"user.pleiad.id":"1"},"expanded_devices":{"eth0":{"type":"nic"}},` +
		`"network":{"eth0":{"addresses":[{"address":"100.64.0.9"},{"address":"fe80::1"},{"address":"x"}]},"lo":null}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		var inst lxdapi.Instance
		var state lxdapi.InstanceState
		if json.Unmarshal(body, &inst) != nil || json.Unmarshal(body, &state) != nil {
			return
		}
		if vm := view(inst); vm.ID != inst.Config[keyID] ||
			!slices.Contains([]hypervisor.PowerState{hypervisor.Running, hypervisor.Suspended, hypervisor.Stopped, hypervisor.Other}, vm.Power) {
			t.Errorf("got VM %+v", vm)
		}
		for _, a := range addresses(inst, state) {
			if ip, err := netip.ParseAddr(a); err != nil || !ip.IsGlobalUnicast() {
				t.Errorf("got address %q, want a global unicast address", a)
			}
		}
	})
}
