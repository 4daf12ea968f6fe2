package openstack

import (
	"os"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/test/lab"
)

const bridge, tap = "plstack0", "plstack1"

// startPleiad follows the guide up to the first cluster. flags are those of the host.
func (p project) startPleiad(t *testing.T, flags ...string) *cloud {
	c, target := p.cloud, p.target(t, "member")
	lab.CreateBridge(t, bridge, tap, p.subnet+".1/24")
	c.AddEmulator(t)

	c.StartPleiad(t, p.subnet+".1")
	c.Values["KEYSTONE_URL"], c.Values["CREDENTIAL"], c.Values["SECRET"] = "https://"+target.Address, target.Username, target.Password
	c.Render(t, "clouds.yaml")
	t.Log(c.Shell(t, `pleiad host check --clouds-file clouds.yaml --fingerprint $1
		pleiad -n host create --name cloud --clouds-file clouds.yaml --fingerprint $1 $4
		pleiad -n image create "$2" --name postgresql
		pleiad -n subnet create --name cloud --portgroups nodes --cidr $3.0/24 --gateway $3.1 --dns $3.1 --range $3.100-$3.199
		pleiad -n flavor create --name node --kind vm --cost 'vm.cpu 2, vm.memory 2 GB'
		pleiad host check cloud
		pleiad host show cloud`, target.Fingerprint, os.Getenv("PLEIAD_POSTGRESQL_IMAGE"), p.subnet, strings.Join(flags, " ")))

	return c
}

// testCluster runs a trial node and then a database. Each is an emulated machine that boots from Glance's image and
// Nova's config drive, and whose volumes are encrypted.
func testCluster(t *testing.T, p project) {
	c := p.startPleiad(t)
	c.TryHost(t, "cloud", "cloud", "image", "start", "report", "disk", "floating address", "deletion")
	p.isEmpty(t)

	text := c.UseDatabase(t, "cloud")
	c.Shell(t, "sh machine.sh decrypt $1; grep --quiet $2 volume.raw", ids(t, p.get(t, "cinder", "/volumes"))[0], text)
	lab.Mentions(t, p.get(t, "neutron", "/ports"), p.subnet+".101") // the trial had the first
	lab.Mentions(t, p.get(t, "nova", "/os-server-groups"), "soft-anti-affinity")

	c.DeleteCluster(t)
	c.Shell(t, "pleiad -n deleted purge demo; ! grep -a 'I/O error' console") // the node must stop before it loses its disk
	p.isEmpty(t)
}
