package lxd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// platform is what a daemon reports about itself and its kernel. Missing features appear only
// as warnings, and the version of control groups not at all.
type platform struct {
	lxdapi.Environment
	extensions []string
	warnings   []lxdapi.Warning
}

// API extensions that change what a daemon accepts or does.
const (
	extensionTrustToken = "explicit_trust_token"
	extensionBootMode   = "instance_boot_mode"
	// A daemon that can add SSH keys to user data re-encodes it, even if there are no keys.
	extensionSSHKeys = "cloud_init_ssh_keys"
)

func (p platform) has(extension string) bool { return slices.Contains(p.extensions, extension) }

func (p platform) isIncus() bool { return p.Server == "incus" }

func readPlatform(ctx context.Context, c *lxdapi.Client) (platform, error) {
	var server lxdapi.Server
	if err := c.Get(ctx, lxdapi.Path(), &server); err != nil {
		return platform{}, err
	}
	warnings, err := lxdapi.List[lxdapi.Warning](ctx, c, lxdapi.Path("warnings"))
	if isAnswer(err) {
		err = nil // a restricted client may not read them
	}
	return platform{server.Environment, server.APIExtensions, warnings}, err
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
	missing := " find the CGroup " + name + " controller"
	return cmp.Or(p.warning("Couldn't"+missing), p.warning("Could not"+missing))
}

// appArmorBlocksPods reports whether the daemon's AppArmor profile keeps runc 1.3.3 and later
// from starting pods: it mistakes runc's writes to /proc/sys for writes to /sys. No added
// rule can override the denial. See issue 4968 of opencontainers/runc.
func (p platform) appArmorBlocksPods() bool {
	// No API extension announces the fix.
	v := parseVersion(p.ServerVersion)
	fixed := v.atLeast(6, 6) || v.hasPatch(5, 21, 5) || v.hasPatch(5, 0, 6)
	if p.isIncus() {
		fixed = v.atLeast(6, 19) || v.hasPatch(6, 0, 6)
	}
	return p.hasAppArmor() && !fixed
}

// version has the first three numbers of a version. Missing ones are 0.
type version struct{ major, minor, patch int }

func parseVersion(text string) (v version) {
	_, _ = fmt.Sscanf(text, "%d.%d.%d", &v.major, &v.minor, &v.patch)
	return v
}

func (v version) atLeast(major, minor int) bool {
	return v.major > major || v.major == major && v.minor >= minor
}

// hasPatch reports whether v is this patch release, or a later one of the same series.
func (v version) hasPatch(major, minor, patch int) bool {
	return v.major == major && v.minor == minor && v.patch >= patch
}

// findings returns what the operator should know about running VMs with these settings.
func (p platform) findings(s settings) []model.Finding {
	if s.isolation == model.IsolationVM {
		return []model.Finding{p.checkQEMU()}
	}
	list := []model.Finding{p.checkPrivileges(s), p.checkAppArmor(), p.checkControlGroups()}
	if !parseVersion(p.KernelVersion).atLeast(5, 11) {
		list = append(list, warning("kernel", "Linux "+p.KernelVersion+" may not let unprivileged nodes mount overlayfs",
			"upgrade to Linux 5.11 or later"))
	}
	return list
}

// checkCluster is not among the findings, because those would take a registered host out of service.
func (p platform) checkCluster() (problems []model.Finding) {
	if p.ServerClustered {
		problems = append(problems, failed("cluster",
			"the daemon is a member of a cluster, which Pleiad does not support: the cluster would put VMs on members whose capacity and networks Pleiad does not know",
			"register daemons that are not clustered, each as its own host"))
	}
	return problems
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
			"upgrade to LXD 5.0.6, 5.21.5 or 6.6, or to Incus 6.0.6 or 6.19")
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
