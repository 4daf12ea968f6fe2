package lxd_test

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
)

func TestConformanceIncus(t *testing.T) {
	t.Parallel()
	image := lxdtest.BuildImage(t)
	host := lxdtest.StartIncus(t, "100.64.216.1/24")
	if facts, err := connect(t, newTarget(t, host)).Facts(t.Context()); err != nil || !strings.HasPrefix(facts.Hypervisor, "incus ") {
		t.Fatalf("got hypervisor %q, error %v; want Incus", facts.Hypervisor, err)
	}
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		return fixture(t, host, image, connect(t, newTarget(t, host)), connect(t, newTarget(t, host)))
	})
}
