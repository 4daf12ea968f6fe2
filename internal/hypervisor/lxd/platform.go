package lxd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// platform is what a daemon reports about itself and its kernel. Missing features appear only
// as warnings, and the version of control groups not at all.
type platform struct {
	lxdapi.Environment
	warnings []lxdapi.Warning
}

func readPlatform(ctx context.Context, c *lxdapi.Client) (platform, error) {
	var server lxdapi.Server
	if err := c.Get(ctx, lxdapi.Path(), &server); err != nil {
		return platform{}, err
	}
	warnings, err := lxdapi.List[lxdapi.Warning](ctx, c, lxdapi.Path("warnings"))
	if isAnswer(err) {
		err = nil // a restricted client may not read them
	}
	return platform{server.Environment, warnings}, err
}

// warning returns the message of the current warning of a type, or "".
func (p platform) warning(warningType string) string {
	for _, w := range p.warnings {
		if w.Type == warningType && w.Status != "resolved" {
			return w.LastMessage
		}
	}
	return ""
}

func (p platform) hasAppArmor() bool { return p.warning("AppArmor support has been disabled") == "" }

// missingController returns the consequence of a missing control group controller, or "" if
// the host has it.
func (p platform) missingController(name string) string {
	return p.warning("Couldn't find the CGroup " + name + " controller")
}

// appArmorBlocksPods reports whether the daemon's AppArmor profile keeps runc 1.3.3 and later
// from starting pods: it mistakes runc's writes to /proc/sys for writes to /sys. No added
// rule can override the denial. See issue 4968 of opencontainers/runc.
func (p platform) appArmorBlocksPods() bool {
	if p.Server == "incus" {
		return p.hasAppArmor() && olderThan(p.ServerVersion, 6, 19)
	}
	return p.hasAppArmor() && olderThan(p.ServerVersion, 6, 7)
}

// olderThan compares the first two numbers of a version. A version without them counts as old.
func olderThan(version string, major, minor int) bool {
	var a, b int
	_, err := fmt.Sscanf(version, "%d.%d", &a, &b)
	return err != nil || a < major || a == major && b < minor
}

// findings returns what the operator should know about running VMs with these settings.
func (p platform) findings(s settings) []model.Finding {
	if s.isolation == model.IsolationVM {
		return []model.Finding{p.checkQEMU()}
	}
	list := []model.Finding{p.checkPrivileges(s), p.checkAppArmor(), p.checkControlGroups()}
	if olderThan(p.KernelVersion, 5, 11) {
		list = append(list, warning("kernel", "Linux "+p.KernelVersion+" may not let unprivileged nodes mount overlayfs",
			"upgrade to Linux 5.11 or later"))
	}
	return list
}

func (p platform) checkQEMU() model.Finding {
	if slices.Contains(strings.Fields(p.Driver), "qemu") {
		return passed("isolation", "VMs have their own kernel")
	}
	return failed("isolation", "the daemon cannot run virtual machines: "+cmp.Or(p.warning("Instance type not operational"), "it has no qemu driver"),
		"enable KVM and vhost_vsock, install QEMU and OVMF, and restart the daemon; or use --isolation container")
}

func (p platform) checkPrivileges(s settings) model.Finding {
	switch {
	case !s.routingMesh:
		return passed("isolation", "VMs are unprivileged containers")
	case p.missingController("devices") != "":
		return failed("isolation", "privileged Swarm nodes could open the host's disks, because the host has no devices controller",
			"enable the controller, or remove the setting "+settingRoutingMesh)
	}
	return warning("isolation", "Swarm nodes are privileged containers, whose root can become root on the host",
		"use this host only for trusted tenants, or use --isolation vm")
}

func (p platform) checkAppArmor() model.Finding {
	switch {
	case !p.hasAppArmor():
		return warning("AppArmor", "AppArmor is disabled, so only namespaces and seccomp confine containers",
			"enable AppArmor and restart the daemon")
	case p.appArmorBlocksPods():
		return warning("AppArmor", "Kubernetes nodes run without AppArmor, because the profile of "+p.Server+" "+p.ServerVersion+" can keep pods from starting",
			"upgrade to LXD 6.7, Incus 6.19 or later")
	}
	return passed("AppArmor", "AppArmor confines all containers")
}

func (p platform) checkControlGroups() model.Finding {
	var missing []string
	for _, name := range []string{"CPU", "CPUset", "memory", "pids", "freezer"} {
		if effect := p.missingController(name); effect != "" {
			missing = append(missing, name+" ("+effect+")")
		}
	}
	if len(missing) == 0 {
		return passed("control groups", "the host has all controllers that nodes need")
	}
	return warning("control groups", "control group controllers are missing, so nodes may not start: "+strings.Join(missing, ", "),
		"enable them in the host's kernel and restart the daemon")
}
