package ironic

import (
	"embed"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/httpbasic"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/ports"

	"github.com/pleiad/pleiad/docs"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/testutil/borrowed"
	"github.com/pleiad/pleiad/test/lab"
)

//go:embed testdata
var testdata embed.FS

const username = "pleiad"

// site is Ironic behind the web server of the guide.
type site struct {
	*lab.Lab
	fingerprint string
	admin       *gophercloud.ServiceClient
	cards       int
}

func startSite(t *testing.T, ip string) *site {
	t.Helper()
	l := &site{Lab: lab.New(t, testdata, ip, "API_PORT", "FILES_PORT", "TLS_PORT", "IPMI_PORT")}
	l.Values["KERNEL_PARAMETERS"] = borrowed.Parameters + " address=" + ramdiskAddress
	guide, err := docs.Files.ReadFile("hosts/ironic.md")
	lab.Check(t, err)
	l.Values["SERVER"] = strings.NewReplacer("6443", l.At("TLS_PORT"), "127.0.0.1:6385", l.At("API_PORT"), "/etc/ironic", l.Dir, "/var/lib/ironic", l.Dir).
		Replace(regexp.MustCompile("(?s)```nginx(.*?)```").FindStringSubmatch(string(guide))[1])
	l.Render(t, "ironic.conf", "nginx.conf")
	l.fingerprint = l.Shell(t, `mkdir -p httpboot/pleiad-images tftp images
		echo $PASSWORD | htpasswd -ciB htpasswd $1
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ironic -keyout pleiad.key -out pleiad.crt
		/usr/bin/python3 -c 'from ironic.cmd.dbsync import main; main()' --config-file ironic.conf create_schema >&2
		openssl x509 -in pleiad.crt -outform der | sha256sum | cut -d' ' -f1`, username)
	l.Start(t, "ironic", "/usr/bin/python3", "-c", "from ironic.cmd.singleprocess import main; main()", "--config-file", filepath.Join(l.Dir, "ironic.conf"))
	l.Start(t, "nginx", "nginx", "-e", "stderr", "-c", filepath.Join(l.Dir, "nginx.conf"))

	l.admin, err = httpbasic.NewBareMetalHTTPBasic(httpbasic.EndpointOpts{
		IronicEndpoint: "http://" + l.At("API_PORT") + "/v1", IronicUser: username, IronicUserPassword: l.Values["PASSWORD"],
	})
	lab.Check(t, err)
	l.admin.Microversion = "1.61"
	lab.Await(t, "Ironic to answer", 2*time.Minute, func() bool {
		_, err := nodes.List(l.admin, nil).AllPages(t.Context())
		return err == nil
	})
	return l
}

func (l *site) target(class string) hypervisor.Target {
	return hypervisor.Target{
		Name: "lab", Address: l.At("TLS_PORT"), Fingerprint: l.fingerprint, Username: username, Password: l.Values["PASSWORD"],
		Metadata: map[string]string{"resource-class": class, "image-url": "http://" + l.At("FILES_PORT") + "/pleiad-images"},
	}
}

// fakeMachine describes a machine for which Ironic fakes power and deployment.
func fakeMachine(name, class string, cpus int) nodes.CreateOpts {
	return nodes.CreateOpts{
		Name: name, Driver: "fake-hardware", ResourceClass: class, DeployInterface: "fake",
		Properties: map[string]any{"cpus": cpus, "memory_mb": fmt.Sprint(2048 * cpus), "local_gb": 100, "cpu_arch": "x86_64"},
	}
}

// enroll adds an available machine with a port in each network. It returns their MAC addresses.
func (l *site) enroll(t *testing.T, machine nodes.CreateOpts, networks ...string) (macs []string) {
	t.Helper()
	n, err := nodes.Create(t.Context(), l.admin, machine).Extract()
	lab.Check(t, err)
	for _, network := range networks {
		l.cards++
		macs = append(macs, fmt.Sprintf("52:54:00:aa:00:%02x", l.cards))
		_, err := ports.Create(t.Context(), l.admin, ports.CreateOpts{NodeUUID: n.UUID, Address: macs[len(macs)-1], PhysicalNetwork: network}).Extract()
		lab.Check(t, err)
	}
	l.move(t, n.Name, nodes.TargetManage, nodes.Manageable)
	l.move(t, n.Name, nodes.TargetProvide, nodes.Available)
	return macs
}

func (l *site) machine(t *testing.T, name string) *nodes.Node {
	t.Helper()
	n, err := nodes.Get(t.Context(), l.admin, name).Extract()
	lab.Check(t, err)
	return n
}

// unlocked makes a request as soon as Ironic does not lock the machine.
func unlocked(t *testing.T, request func() error) {
	t.Helper()
	lab.Await(t, "a machine's lock", time.Minute, func() bool {
		err := request()
		if answer, _ := errors.AsType[gophercloud.ErrUnexpectedResponseCode](err); answer.Actual == 409 {
			return false
		}
		lab.Check(t, err)
		return true
	})
}

func (l *site) set(t *testing.T, name, path string, value any) {
	t.Helper()
	unlocked(t, func() error {
		return nodes.Update(t.Context(), l.admin, name, nodes.UpdateOpts{nodes.UpdateOperation{Op: nodes.AddOp, Path: path, Value: value}}).Err
	})
}

func (l *site) move(t *testing.T, name string, target nodes.TargetProvisionState, want nodes.ProvisionState) {
	t.Helper()
	unlocked(t, func() error {
		return nodes.ChangeProvisionState(t.Context(), l.admin, name, nodes.ProvisionStateOpts{Target: target}).ExtractErr()
	})
	l.awaitState(t, name, want, time.Minute)
}

func (l *site) awaitState(t *testing.T, name string, want nodes.ProvisionState, limit time.Duration) {
	t.Helper()
	lab.Await(t, fmt.Sprint(name, " to be ", want), limit, func() bool {
		n := l.machine(t, name)
		if strings.HasSuffix(n.ProvisionState, "failed") {
			t.Fatalf("got %s in the state %s, want %s: %s", name, n.ProvisionState, want, n.LastError)
		}
		return n.ProvisionState == string(want)
	})
}
