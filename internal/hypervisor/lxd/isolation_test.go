package lxd_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
)

func withIsolation(host lxdtest.Host, isolation string) hypervisor.Target {
	return hypervisor.Target{Address: "unix:" + host.Socket, Metadata: map[string]string{"isolation": isolation}}
}

func testInspect(t *testing.T, host lxdtest.Host) {
	for isolation, want := range map[string][]string{"": nil, "vm": {"isolation"}, "jail": {"settings"}} {
		report, err := lxd.Connector{}.Inspect(t.Context(), withIsolation(host, isolation))
		var failed []string
		for _, f := range report.Findings {
			if f.Severity == model.SeverityError {
				failed = append(failed, f.Check)
			}
		}
		if err != nil || !slices.Equal(failed, want) {
			t.Errorf("isolation %q: got %+v, %v, want errors in the checks %v", isolation, report, err, want)
		}
		if clock := time.UnixMilli(report.Time); want == nil && time.Since(clock).Abs() > time.Hour {
			t.Errorf("got time %s, want this machine's", clock)
		}
	}
	report, err := lxd.Connector{}.Inspect(t.Context(), withIsolation(host, "container"))
	const bridge = "{pltest215 100.64.215.1/24 100.64.215.1 [100.64.215.1] [{100.64.215.192 100.64.215.254}]"
	if got := fmt.Sprint(report.Networks); err != nil || !strings.Contains(got, bridge) {
		t.Errorf("got networks %s, %v, want %s among them", got, err, bridge)
	}
	facts, err := connect(t, withIsolation(host, "")).Facts(t.Context())
	if err != nil || facts.Identity != host.Fingerprint || facts.Isolation != model.IsolationContainer || slices.Contains(facts.ImageFormats, "qcow2") {
		t.Errorf("got facts %+v, %v, want those of a host for containers with identity %s", facts, err, host.Fingerprint)
	}
	if want := driverkit.MachineIDs()[0]; !slices.Contains(facts.MachineIDs, want) {
		t.Errorf("got machine IDs %v, want this machine's %s among them", facts.MachineIDs, want)
	}
}

// testWithoutQEMU checks the parts of isolation=vm that work on any daemon. test/kvm has the rest.
func testWithoutQEMU(t *testing.T, host lxdtest.Host, squashfs lxdtest.Image, containerID string) {
	ctx, machines, containers := t.Context(), connect(t, withIsolation(host, "vm")), connect(t, withIsolation(host, "container"))
	refused := func(err error, want string) {
		t.Helper()
		if !errors.Is(err, model.ErrorOf(model.CodeUnsupported)) || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want Unsupported with %q", err, want)
		}
	}
	_, err := machines.Facts(ctx)
	refused(err, "cannot run virtual machines")

	image := hypervisor.Image{ID: uuid.NewString(), SHA256: squashfs.SHA256}
	forContainers := func() (hypervisor.Payload, error) { return payload(squashfs), nil }
	refused(machines.EnsureImage(ctx, image, forContainers), "no qcow2 disk")
	refused(machines.EnsureImage(ctx, image, qcow2(t, "-F", "raw", "-b", "/etc/passwd")), "backing file")
	// The copy for virtual machines must replace one from before the isolation was changed.
	if err := errors.Join(containers.EnsureImage(ctx, image, forContainers), machines.EnsureImage(ctx, image, qcow2(t))); err != nil {
		t.Fatal(err)
	}
	c := operator(t, host)
	alias := get[lxdapi.ImageAlias](t, c, lxdapi.Path("images", "aliases", "pleiad-"+image.ID))
	if got := get[lxdapi.Image](t, c, lxdapi.Path("images", alias.Target)); got.Type != "virtual-machine" || got.Properties["pleiad.disk-size"] != "8388608" {
		t.Errorf("got image %+v, want one for virtual machines with a disk of 8 MiB", got)
	}

	disk := hypervisor.DiskSpec{ID: uuid.NewString(), Name: "data", Size: 8 << 20, Owner: "here"}
	if err := machines.CreateDisk(ctx, disk); err != nil {
		t.Fatal(err)
	}
	refused(containers.AttachDisk(ctx, containerID, hypervisor.DiskAt{DiskSpec: disk, Path: "/mnt/data"}), "cannot use a block volume")
	if err := errors.Join(machines.DeleteDisk(ctx, disk.ID), machines.DeleteImage(ctx, image.ID)); err != nil {
		t.Error(err)
	}
}

// qcow2 returns a payload with an empty disk.
func qcow2(t *testing.T, options ...string) func() (hypervisor.Payload, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "disk")
	args := slices.Concat([]string{"create", "-f", "qcow2"}, options, []string{file, "8M"})
	if out, err := exec.CommandContext(t.Context(), "qemu-img", args...).CombinedOutput(); err != nil {
		t.Fatalf("qemu-img: %v\n%s", err, out)
	}
	return func() (hypervisor.Payload, error) {
		data, err := os.ReadFile(file)
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{"qcow2": {Reader: bytes.NewReader(data), Size: int64(len(data))}}}, err
	}
}
