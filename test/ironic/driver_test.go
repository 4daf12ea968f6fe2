package ironic

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	driver "github.com/pleiad/pleiad/internal/hypervisor/ironic"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
)

func connect(t *testing.T, target hypervisor.Target) *driver.Driver {
	t.Helper()
	d, _, err := driver.Connector{}.Connect(t.Context(), target)
	lab.Check(t, err)
	t.Cleanup(func() { lab.Check(t, d.Close()) })
	return d.(*driver.Driver)
}

func openImage() (hypervisor.Payload, error) {
	content := bytes.Repeat([]byte("disk"), 1<<18)
	return hypervisor.Payload{Parts: map[string]hypervisor.Part{"qcow2": {Reader: bytes.NewReader(content), Size: int64(len(content))}}}, nil
}

func network(i int) model.VMNetwork {
	return model.VMNetwork{Network: "default", IPAddress: fmt.Sprint("192.0.2.", 10+i), Prefix: 24}
}

// output stands in for a machine's console. It has what the config drive of a deployed machine says, which
// only Ironic's database shows.
func (l *site) output(t *testing.T, id string) string {
	encoded := l.Shell(t, `sqlite3 -cmd '.timeout 10000' ironic.db "select instance_info ->> 'configdrive' from nodes
		where instance_uuid = '$1' and provision_state = 'active'"`, id)
	if encoded == "" {
		return ""
	}
	unpacked, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
	lab.Check(t, err)
	drive, err := io.ReadAll(unpacked)
	lab.Check(t, err)
	lines := regexp.MustCompile(`# of .*|"macaddress":"[^"]*`).FindAll(drive, -1)
	return strings.ReplaceAll(string(bytes.Join(lines, []byte("\n"))), `"macaddress":"`, "nic ")
}

func TestDriver(t *testing.T) {
	l := startSite(t, "127.0.0.1")
	t.Run("conformance", func(t *testing.T) { testConformance(t, l) })
	t.Run("bad input", func(t *testing.T) { testBadInput(t, l) })
	t.Run("host check", func(t *testing.T) { testInspect(t, l) })
	t.Run("machines that would not boot", func(t *testing.T) { testBootObstacles(t, l) })
	t.Run("servers compete for machines", func(t *testing.T) { testCompetition(t, l) })
	t.Run("operators intervene", func(t *testing.T) { testInterventions(t, l) })
}

func testConformance(t *testing.T, l *site) {
	for i, cpus := range []int{2, 2, 2, 2, 8} {
		l.enroll(t, fakeMachine(fmt.Sprint("rack-", i), "rack", cpus), "", "", "")
	}
	l.enroll(t, fakeMachine("of-another-class", "other", 2), "", "", "")
	l.enroll(t, fakeMachine("of-another-user", "rack", 2), "", "", "")
	l.set(t, "of-another-user", "/instance_uuid", uuid.NewString())
	l.set(t, "of-another-user", "/extra/pleiad", map[string]string{"id": uuid.NewString(), "owner": "installation-a"})
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		return conformance.Fixture{
			Driver: connect(t, l.target("rack")), Other: connect(t, l.target("rack")), Open: openImage, Network: network,
			Output: func(id string) string { return l.output(t, id) }, Machines: &conformance.Machines{},
			Images: func(t *testing.T) int {
				files, err := filepath.Glob(filepath.Join(l.Dir, "httpboot/pleiad-images/*"))
				lab.Check(t, err)
				return len(files)
			},
			Foreign: func(t *testing.T) func(*testing.T) {
				look := func() (text string) {
					for _, name := range []string{"of-another-class", "of-another-user"} {
						n := l.machine(t, name)
						text += fmt.Sprint(n.ProvisionState, n.InstanceUUID, n.InstanceInfo, n.Extra)
					}
					return text
				}
				before := look()
				return func(t *testing.T) { lab.Mentions(t, look(), before) }
			},
		}
	})
}

func testBadInput(t *testing.T, l *site) {
	for text, c := range map[string]struct {
		change func(*hypervisor.Target)
		code   model.Code
	}{
		"rejected the user name or the password": {func(t *hypervisor.Target) { t.Password = "wrong" }, model.CodeHostUnauthorized},
		"requires a user name":                   {func(t *hypervisor.Target) { t.Username = "" }, model.CodeHostUnauthorized},
		"unknown certificate":                    {func(t *hypervisor.Target) { t.Fingerprint = "" }, model.CodeHostCertificate},
		"unexpected certificate":                 {func(t *hypervisor.Target) { t.Fingerprint = strings.Repeat("ab", 32) }, model.CodeHostCertificate},
		"like Ironic over HTTPS":                 {func(t *hypervisor.Target) { t.Address = l.At("FILES_PORT") }, model.CodeHostDriver},
		"resource-class is missing":              {func(t *hypervisor.Target) { t.Metadata["resource-class"] = "" }, model.CodeHostDriver},
		"URL of a directory":                     {func(t *hypervisor.Target) { t.Metadata["image-url"] = "/srv/images" }, model.CodeHostDriver},
	} {
		target := l.target("rack")
		c.change(&target)
		_, _, err := driver.Connector{}.Connect(t.Context(), target)
		lab.Refused(t, err, c.code, text)
	}
}

func testInspect(t *testing.T, l *site) {
	for _, name := range []string{"good", "dirty", "sizeless", "broken", "retired"} {
		l.enroll(t, fakeMachine(name, "mixed", 4), "data")
	}
	l.enroll(t, fakeMachine("unplugged", "mixed", 4))
	l.set(t, "good", "/extra/pleiad_devices", "10DE:20B5=2")
	l.set(t, "dirty", "/automated_clean", false)
	l.set(t, "sizeless", "/properties/cpus", 0)
	l.move(t, "retired", nodes.TargetManage, nodes.Manageable)
	l.set(t, "retired", "/retired", true)
	lab.Check(t, nodes.SetMaintenance(t.Context(), l.admin, "broken", nodes.MaintenanceOpts{Reason: "new fan"}).ExtractErr())
	inspect := func(target hypervisor.Target) string {
		report, err := driver.Connector{}.Inspect(t.Context(), target)
		lab.Check(t, err)
		return fmt.Sprint(report.Findings, report.Choices)
	}
	lab.Mentions(t, inspect(l.target("mixed")), "1 free", "dirty would not be erased", "sizeless has no size", "broken is in maintenance: new fan",
		"retired is retired", "unplugged has no port", "networks OK data", "image directory OK")
	lab.Mentions(t, inspect(l.target("")), "ERROR the setting resource-class is missing", "mixed")
	lab.Mentions(t, inspect(l.target("mixde")), "ERROR no machine has the resource class")
	elsewhere := l.target("mixed")
	elsewhere.Metadata["image-url"] += "-typo"
	lab.Mentions(t, inspect(elsewhere), "WARNING this server cannot download images", "404")
	l.Shell(t, "mv httpboot/pleiad-images httpboot/away")
	lab.Mentions(t, inspect(l.target("mixed")), "image directory ERROR")
	l.Shell(t, "mv httpboot/away httpboot/pleiad-images")

	facts, err := connect(t, l.target("mixed")).Facts(t.Context())
	lab.Check(t, err)
	if len(facts.Sizes) != 1 || facts.Sizes[0].Count != 1 || !facts.Offers(model.Devices{"10de:20b5": 2}) {
		t.Errorf("got the sizes %+v, want one machine with two devices", facts.Sizes)
	}
}

func newSpec() hypervisor.VMSpec {
	return hypervisor.VMSpec{
		ID: uuid.NewString(), Name: "node", Owner: "here", ImageID: "image", Size: "2cpu-4096mb-100gb", Node: true, Networks: []model.VMNetwork{network(0)},
	}
}

func testCompetition(t *testing.T, l *site) {
	for i := range 3 {
		l.enroll(t, fakeMachine(fmt.Sprint("scarce-", i), "scarce", 2), "")
	}
	macs, errs := make([]string, 6), make([]error, 6)
	var wg sync.WaitGroup
	for i := range macs {
		d := connect(t, l.target("scarce"))
		wg.Go(func() {
			var wired []model.VMNetwork
			if wired, errs[i] = d.AssignAddresses(t.Context(), newSpec()); errs[i] == nil {
				macs[i] = wired[0].MACAddress
			}
		})
	}
	wg.Wait()
	taken := map[string]int{}
	for i, mac := range macs {
		if taken[mac]++; mac == "" {
			lab.Refused(t, errs[i], model.CodeInsufficientCapacity, "no free machine")
		}
	}
	if len(taken) != 4 || taken[""] != 3 {
		t.Errorf("got the cards %q, want each of three machines taken once", macs)
	}
}

func testInterventions(t *testing.T, l *site) {
	l.enroll(t, fakeMachine("single", "single", 2), "")
	d, ctx, spec := connect(t, l.target("single")), t.Context(), newSpec()
	spec.UserData = []byte("#cloud-config\n# the-token\n")
	lab.Check(t, d.EnsureImage(ctx, hypervisor.Image{ID: spec.ImageID}, openImage))
	var err error
	spec.Networks, err = d.AssignAddresses(ctx, spec)
	lab.Check(t, err)
	_, err = d.CreateVM(ctx, spec)
	lab.Check(t, errors.Join(err, d.StartVM(ctx, spec.ID)))
	if n := l.machine(t, "single"); n.InstanceInfo["configdrive"] != "******" || n.AutomatedClean == nil || !*n.AutomatedClean {
		t.Errorf("got %v and cleaning %v, want a hidden config drive and cleaning", n.InstanceInfo, n.AutomatedClean)
	}

	unlocked(t, func() error {
		return nodes.SetMaintenance(ctx, l.admin, "single", nodes.MaintenanceOpts{Reason: "firmware"}).ExtractErr()
	})
	for _, err := range []error{d.StopVM(ctx, spec.ID, 0), d.StartVM(ctx, spec.ID), d.DeleteVM(ctx, spec.ID)} {
		lab.Refused(t, err, model.CodeHypervisorError, "in maintenance: firmware")
	}
	if n := l.machine(t, "single"); n.PowerState != "power on" || n.ProvisionState != "active" {
		t.Errorf("got a machine in maintenance that is %s with %s, want it untouched", n.ProvisionState, n.PowerState)
	}
	unlocked(t, func() error { return nodes.UnsetMaintenance(ctx, l.admin, "single").ExtractErr() })
	l.set(t, "single", "/protected", true)
	lab.Refused(t, d.DeleteVM(ctx, spec.ID), model.CodeHypervisorError, "--protected")
	l.set(t, "single", "/protected", false)

	l.move(t, "single", nodes.TargetDeleted, nodes.Available)
	if _, err := d.VM(ctx, spec.ID); !errors.Is(err, hypervisor.ErrNotFound) {
		t.Errorf("got %v for a VM that an operator has undeployed, want ErrNotFound", err)
	}
}
