package openstack

import (
	"os"
	"testing"

	"github.com/pleiad/pleiad/test/lab"
)

const bridge, tap = "plstack0", "plstack1"

// testCluster follows the guide. Its node is an emulated machine that boots from Glance's image and Nova's config drive.
func testCluster(t *testing.T, p project) {
	c, target := p.cloud, p.target(t, "member")
	lab.CreateBridge(t, bridge, tap, p.subnet+".1/24")
	t.Cleanup(func() {
		if c.Shell(t, "[ ! -s qemu.pid ] || kill $(cat qemu.pid)"); t.Failed() {
			t.Logf("end of the machine's console:\n%s", c.Shell(t, "tail -c 3000 console || true"))
		}
	})
	c.StartPleiad(t, p.subnet+".1")
	c.Values["KEYSTONE_URL"], c.Values["CREDENTIAL"], c.Values["SECRET"] = "https://"+target.Address, target.Username, target.Password
	c.Render(t, "clouds.yaml")
	t.Log(c.Shell(t, `pleiad host check --clouds-file clouds.yaml --fingerprint $1
		pleiad -n host create --name cloud --clouds-file clouds.yaml --fingerprint $1
		pleiad -n image create "$2" --name kubernetes
		pleiad -n subnet create --name cloud --portgroups nodes --cidr $3.0/24 --gateway $3.1 --dns $3.1 --range $3.100-$3.199
		pleiad -n flavor create --name node --kind vm --cost 'vm.cpu 2, vm.memory 2 GB'
		pleiad host check cloud
		pleiad host show cloud
		pleiad -n cluster create -n demo -k KUBERNETES --add-on none -c 0 -v node --no-wait`, target.Fingerprint, os.Getenv("PLEIAD_MACHINE_IMAGE"), p.subnet))
	c.AwaitAgent(t, "demo-master-0", p.subnet+".")
	lab.Mentions(t, p.get(t, "neutron", "/ports"), p.subnet+".100")
	lab.Mentions(t, p.get(t, "nova", "/os-server-groups"), "soft-anti-affinity")

	if orphans := c.Shell(t, "pleiad -n cluster delete demo >&2; pleiad -n orphan list"); orphans != "" {
		t.Errorf("got the orphans %s, want none", orphans)
	}
	p.isEmpty(t)
}
