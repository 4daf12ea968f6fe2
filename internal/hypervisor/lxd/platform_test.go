package lxd

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// Warnings in the words of LXD 5.0.2.
var (
	noAppArmor = lxdapi.Warning{Type: "AppArmor support has been disabled", LastMessage: "Disabled because of lack of kernel support"}
	noDevices  = lxdapi.Warning{Type: "Couldn't find the CGroup devices controller", LastMessage: "device access control won't work"}
	noMemory   = lxdapi.Warning{Type: "Couldn't find the CGroup memory controller", LastMessage: "memory limits will be ignored"}
	noVsock    = lxdapi.Warning{Type: "Instance type not operational", LastMessage: "vhost_vsock kernel module not loaded"}
	// Every host with control groups v2 has this one.
	noPriority = lxdapi.Warning{Type: "Couldn't find the CGroup network priority controller", LastMessage: "network priority will be ignored"}
)

func daemon(server, version string, warnings ...lxdapi.Warning) platform {
	return platform{Environment: lxdapi.Environment{Server: server, ServerVersion: version, KernelVersion: "6.1.0-37-amd64", Driver: "lxc"}, warnings: warnings}
}

func TestPrivileges(t *testing.T) {
	resolved := noAppArmor
	resolved.Status = "resolved"
	for _, test := range []struct {
		name     string
		workload model.Workload
		mesh     bool
		host     platform
		want     string
	}{
		{"etcd", model.WorkloadPrograms, true, daemon("lxd", "5.0.2"), ""},
		{"Swarm", model.WorkloadContainers, false, daemon("lxd", "5.0.2"), "nesting"},
		{"Swarm with the routing mesh", model.WorkloadContainers, true, daemon("lxd", "5.0.2"), "nesting privileged"},
		{"Swarm without control over devices", model.WorkloadContainers, true, daemon("lxd", "5.0.2", noDevices), "nesting"},
		{"Kubernetes with the routing mesh", model.WorkloadPods, true, daemon("lxd", "6.7"), "nesting"},
		{"Kubernetes without AppArmor", model.WorkloadPods, false, daemon("lxd", "5.0.2", noAppArmor), "nesting"},
		{"Kubernetes after AppArmor was enabled", model.WorkloadPods, false, daemon("lxd", "5.0.2", resolved), "nesting unconfined"},
		{"Kubernetes on an old LXD", model.WorkloadPods, false, daemon("lxd", "5.21.3"), "nesting unconfined"},
		{"Kubernetes on an old Incus", model.WorkloadPods, false, daemon("incus", "6.9"), "nesting unconfined"},
		{"Kubernetes on a new Incus", model.WorkloadPods, false, daemon("incus", "7.0.0"), "nesting"},
	} {
		t.Run(test.name, func(t *testing.T) {
			config, lxc := privileges(test.workload, settings{routingMesh: test.mesh}, test.host)
			var got []string
			for _, key := range []string{"nesting", "privileged"} {
				if config["security."+key] == "true" {
					got = append(got, key)
				}
			}
			if slices.Contains(lxc, "lxc.apparmor.profile = unconfined") {
				got = append(got, "unconfined")
			}
			if strings.Join(got, " ") != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestFindings(t *testing.T) {
	kvm, oldKernel := daemon("lxd", "5.0.2"), daemon("incus", "6.19")
	kvm.Driver, oldKernel.KernelVersion = "lxc | qemu", "5.4.0"
	machines, mesh := settings{isolation: model.IsolationVM}, settings{routingMesh: true}
	for _, test := range []struct {
		name     string
		settings settings
		host     platform
		severity model.Severity // of the only problem, if any
		want     string
	}{
		{"AppArmor and control groups v2", settings{}, daemon("incus", "6.19", noPriority, noVsock), "", ""},
		{"no AppArmor", settings{}, daemon("lxd", "5.0.2", noAppArmor), model.SeverityWarning, "AppArmor is disabled"},
		{"an old profile", settings{}, daemon("lxd", "5.0.2"), model.SeverityWarning, "profile of lxd 5.0.2"},
		{"a missing controller", settings{}, daemon("lxd", "6.7", noMemory), model.SeverityWarning, "memory limits will be ignored"},
		{"an old kernel", settings{}, oldKernel, model.SeverityWarning, "overlayfs"},
		{"the routing mesh", mesh, daemon("lxd", "6.7"), model.SeverityWarning, "root on the host"},
		{"the routing mesh without control over devices", mesh, daemon("lxd", "6.7", noDevices), model.SeverityError, "disks"},
		{"virtual machines", machines, kvm, "", ""},
		{"virtual machines without QEMU", machines, daemon("lxd", "5.0.2", noVsock), model.SeverityError, "vhost_vsock"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := slices.DeleteFunc(test.host.findings(test.settings), func(f model.Finding) bool { return f.Severity == model.SeverityOK })
			if test.severity == "" && len(got) == 0 {
				return
			}
			if len(got) != 1 || got[0].Severity != test.severity || !strings.Contains(got[0].Message, test.want) || got[0].Action == "" {
				t.Errorf("got problems %+v, want %s %q with an action", got, test.severity, test.want)
			}
		})
	}
}

func TestCheckSocketBuffer(t *testing.T) {
	for size, want := range map[int64]model.Severity{0: model.SeverityWarning, 212992: model.SeverityWarning, 8 << 20: model.SeverityOK} {
		if got := checkSocketBuffer(size); got.Severity != want {
			t.Errorf("%d bytes: got %+v, want severity %s", size, got, want)
		}
	}
}
