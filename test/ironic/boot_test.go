package ironic

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"

	driver "github.com/pleiad/pleiad/internal/hypervisor/ironic"
	"github.com/pleiad/pleiad/test/lab"
)

func testBootObstacles(t *testing.T, l *site) {
	for _, name := range []string{"mirrored", "signed"} {
		l.enroll(t, fakeMachine(name, "picky", 2), "")
	}
	plain := l.enroll(t, fakeMachine("plain", "picky", 2), "") // it has waited the shortest time

	mirror := nodes.LogicalDisk{RAIDLevel: nodes.RAID1, Controller: "software"}
	unlocked(t, func() error {
		return nodes.SetRAIDConfig(t.Context(), l.admin, "mirrored", nodes.RAIDConfigOpts{LogicalDisks: []nodes.LogicalDisk{mirror}}).ExtractErr()
	})
	l.Shell(t, `sqlite3 -cmd '.timeout 10000' ironic.db "update nodes set secure_boot = 1 where name = 'signed'"`) // as a controller reports it

	report, err := driver.Connector{}.Inspect(t.Context(), l.target("picky"))
	lab.Check(t, err)
	findings := fmt.Sprint(report.Findings)
	lab.Mentions(t, findings, "3 free", "WARNING machine mirrored has software RAID", "WARNING machine signed has Secure Boot on")
	if strings.Contains(findings, "machine plain") {
		t.Errorf("got %s, want no warning about plain", findings)
	}

	d := connect(t, l.target("picky"))
	for i := range 3 {
		wired, err := d.AssignAddresses(t.Context(), newSpec())
		lab.Check(t, err)
		if isPlain := wired[0].MACAddress == plain[0]; isPlain != (i == 0) {
			t.Errorf("node %d: got the card %s, want %s for the first node only", i, wired[0].MACAddress, plain[0])
		}
	}
}
