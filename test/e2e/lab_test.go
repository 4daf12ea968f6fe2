package e2e

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/vcenter"
)

// lab is an empty server next to the stand-in for vSphere. Unlike a devbox, it has no LXD hosts.
type lab struct {
	*box
	*vcenter.Lab
}

func newLab(t *testing.T) lab {
	t.Helper()
	b := &box{
		pleiad: env(t, "PLEIAD"), image: env(t, "PLEIAD_MACHINE_IMAGE"), dir: must(os.MkdirTemp("/var/tmp", "pl")),
		site: site{bridge: "ple2evc", address: netip.MustParsePrefix("100.64.46.1/24"), port: 19743},
	}
	t.Cleanup(func() { check(t, os.RemoveAll(b.dir)) })
	check(t, os.Chmod(b.dir, 0o711)) // containers must reach their files
	lxdtest.RemoveDaemons(t, b.bridge)
	b.confine(t)
	standIn, err := vcenter.Start(t.Context(), vcenter.Options{Dir: b.dir, Image: b.image, Bridge: b.bridge, Address: b.address})
	check(t, err)
	t.Cleanup(func() { check(t, standIn.Close()) })

	data, ready := filepath.Join(b.dir, "server"), filepath.Join(b.dir, "server.ready")
	listen := netip.AddrPortFrom(b.address.Addr(), uint16(b.port))
	// The shell stops the server when its input closes, which also happens if this test is killed.
	server := exec.Command("sh", "-c", `"$@" >"$0" 2>&1 & read -r _; kill $!; wait`, filepath.Join(b.dir, "server.log"), b.pleiad, "server",
		"--data-dir", data, "--listen", listen.String(), "--advertise", listen.Addr().String(), "--ready-file", ready,
		"--certificate-validity", certificateValidity.String())
	input := must(server.StdinPipe())
	check(t, server.Start())
	t.Cleanup(func() {
		b.logFailure(t)
		check(t, errors.Join(input.Close(), server.Wait()))
	})
	var fingerprint []byte
	eventually(t, "the server is ready", 2*time.Minute, func() (bool, string) {
		fingerprint, _ = os.ReadFile(ready)
		return len(fingerprint) > 0, ready + " is missing"
	})
	b.run(t, time.Minute, "target", "set", "https://"+listen.String(), "--fingerprint", strings.TrimSpace(string(fingerprint)))
	b.run(t, time.Minute, "target", "login", "--token-file", filepath.Join(data, "admin.token"))
	return lab{b, standIn}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// hostCommand returns "host VERB" with the credentials of a server. The flags can override them.
func hostCommand(verb string, s *vspheretest.Server, flags ...string) []string {
	return append([]string{"host", verb, "--driver", "vsphere", "--address", s.Address(), "--fingerprint", s.Fingerprint(),
		"--username", vspheretest.Username, "--password", vspheretest.Password}, flags...)
}

// runIn runs a shell script in a VM.
func (l lab) runIn(t *testing.T, v model.VM, script string) string {
	t.Helper()
	out, err := l.Run(t.Context(), v.ID, script)
	check(t, err)
	return out
}

// workerOn returns a worker of the cluster "demo" that runs on a host.
func (l lab) workerOn(t *testing.T, host string) model.VM {
	t.Helper()
	vms := get[[]model.VM](t, l.box, "cluster", "list-vms", "demo")
	for _, v := range vms {
		if v.Role == "worker" && v.Host == host {
			return v
		}
	}
	t.Fatalf("got nodes %v, want a worker on %s", vms, host)
	return model.VM{}
}

// awaitReachable requests a health check of each host, and waits until it succeeds.
func (l lab) awaitReachable(t *testing.T) {
	t.Helper()
	for _, h := range get[[]model.Host](t, l.box, "host", "list") {
		l.run(t, time.Minute, "host", "provision", h.ID)
		eventually(t, h.Name+" is reachable", 2*time.Minute, func() (bool, string) {
			c := model.ConditionOf(get[model.Host](t, l.box, "host", "show", h.ID).Conditions, model.ConditionReachable)
			return c.Status == "True" && c.Reason == "", fmt.Sprint(c) // a pending check has a reason
		})
	}
}

// awaitSessions waits until vCenter and ESXi each have this number of sessions.
func (l lab) awaitSessions(t *testing.T, want int) {
	t.Helper()
	eventually(t, "each server has "+model.Count(want, "session"), 2*time.Minute, func() (bool, string) {
		vCenter, tagging, esxi := l.VCenter.Sessions(), l.VCenter.TaggingSessions(), l.ESXi.Sessions()
		return vCenter == want && tagging <= want && esxi == want, fmt.Sprintf("vCenter has %d, its tagging service %d, ESXi %d", vCenter, tagging, esxi)
	})
}

// awaitReady waits until Kubernetes has exactly the nodes that Pleiad lists, and all are Ready.
func (l lab) awaitReady(t *testing.T) {
	t.Helper()
	var want []string
	for _, v := range get[[]model.VM](t, l.box, "cluster", "list-vms", "demo") {
		want = append(want, v.Name+"/"+v.Networks[0].IPAddress+"/True")
	}
	slices.Sort(want)
	eventually(t, fmt.Sprint("kubectl lists ", want), 3*time.Minute, func() (bool, string) {
		out, err := l.tryKube(t, "demo", "", "get", "nodes", "-o",
			`jsonpath={range .items[*]}{.metadata.name}/{.status.addresses[0].address}/{.status.conditions[?(@.type=="Ready")].status} {end}`)
		return err == nil && slices.Equal(strings.Fields(out), want), out
	})
}
