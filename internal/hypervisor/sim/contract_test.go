package sim_test

import (
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

// smallest has only the methods that every driver needs.
type smallest struct {
	hypervisor.Core
	hypervisor.Minimal
}

func TestConformanceOfLimitedHosts(t *testing.T) {
	whole := func(d hypervisor.Driver) hypervisor.Driver { return d }
	bare := sim.DefaultFacts(8, 8<<30, 100<<30)
	bare.Unsupported = []model.Capability{
		model.CapabilityConsoles, model.CapabilityDisks, model.CapabilityImagesOfVMs, model.CapabilityResize, model.CapabilitySuspend,
	}
	cards := sim.RackFacts(4, 1)
	cards.AssignsAddresses, cards.AssignsMACs = false, true
	for name, c := range map[string]struct {
		facts model.HostFacts
		wrap  func(hypervisor.Driver) hypervisor.Driver
	}{
		"cloud":    {sim.CloudFacts(32, 64<<30, 1<<40), whole},
		"machines": {sim.RackFacts(4, 1), whole},
		"cards":    {cards, whole},
		"smallest": {bare, func(d hypervisor.Driver) hypervisor.Driver { return smallest{Core: d} }},
	} {
		t.Run(name, func(t *testing.T) {
			fleet := sim.New()
			host := fleet.AddHost("h", c.facts)
			host.AssignFrom("vmnet", "192.0.2.100")
			conformance.Run(t, func(t *testing.T) conformance.Fixture {
				f := fixtureOf(t, fleet, host)
				f.Driver, f.Other, f.Output = c.wrap(f.Driver), c.wrap(f.Other), host.Output
				if len(c.facts.Datastores) == 0 {
					f.Datastore = ""
				}
				return f
			})
			if host.Assigned() != 0 {
				t.Errorf("got %d VMs with addresses, want none", host.Assigned())
			}
		})
	}
}
