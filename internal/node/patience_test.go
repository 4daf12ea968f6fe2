package node

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestOnlyPacketsAreRepeatedEarly(t *testing.T) {
	for _, c := range []struct {
		probe       plan.Probe
		first, last time.Duration
	}{
		{plan.Probe{TCP: "127.0.0.1:1"}, firstPacketTimeout, checkTimeout},
		{plan.Probe{DNS: &plan.DNSProbe{}}, firstPacketTimeout, checkTimeout},
		{plan.Probe{HTTP: &plan.HTTPProbe{}}, checkTimeout, checkTimeout},
		{plan.Probe{Exec: []string{"true"}}, execCheckTimeout, execCheckTimeout},
	} {
		if first, last := patience(&c.probe, 0), patience(&c.probe, 100); first != c.first || last != c.last {
			t.Errorf("%+v: got timeouts from %s to %s, want from %s to %s", c.probe, first, last, c.first, c.last)
		}
	}
}
