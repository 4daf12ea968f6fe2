package files

import "testing"

func TestAuditHasOnlyTheValuesOfAcceptedSettings(t *testing.T) {
	s := newSite(t, cluster("shop", "pools: {batch: 1}"))
	s.run(1, "-n cluster update shop --set password=hunter2")
	s.run(1, "-n cluster pool update shop batch --set password=hunter2")
	s.run(0, "-n cluster update shop --set maxPods=77")
	s.run(0, "audit list -o json", "!hunter2", `password\":\"(omitted)`, `maxPods\":\"77`)
}
