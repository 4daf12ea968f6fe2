package lxd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

var _ hypervisor.Inspector = Connector{}

// Inspect implements hypervisor.Inspector. The only way to sign in with a trust token or
// password is to add our certificate, so the daemon keeps trusting us afterwards.
func (Connector) Inspect(ctx context.Context, t hypervisor.Target) (model.HostReport, error) {
	var report model.HostReport
	s, err := parseSettings(t.Metadata)
	if err != nil {
		e := model.AsError(err)
		report.Findings = []model.Finding{failed("settings", e.Message, e.Action)}
		return report, nil
	}
	d, _, err := connect(ctx, t, s)
	if err != nil {
		return report, err
	}
	defer d.Close()
	err = d.call(ctx, "report its configuration", queryTimeout, func(ctx context.Context) error {
		p, err := readPlatform(ctx, d.api)
		if err != nil {
			return err
		}
		facts, err := readResources(ctx, d.api)
		if err != nil {
			return err
		}
		if report.Networks, err = describeNetworks(ctx, d.api, facts.Networks); err != nil {
			return err
		}
		local := d.isOnThisMachine(p.Environment)
		report.Findings = slices.Concat(p.checkCluster(), p.findings(s), p.checkNextHops(s, report.Networks),
			[]model.Finding{checkDatastores(facts.Datastores), checkNetworks(facts.Networks), checkBridgeFilter(local, readSysctl)})
		if s.isolation == model.IsolationContainer {
			pools, err := storagePools(ctx, d.api)
			if err != nil {
				return err
			}
			report.Findings = append(append(report.Findings, p.checkZFS(pools)...), checkKernel(local))
		}
		if t.Metadata[settingIsolation] == "" && p.checkQEMU().Severity == model.SeverityOK {
			choice := choices[0]
			choice.Required = true
			report.Choices = append(report.Choices, choice)
			report.Findings = append(report.Findings, failed("isolation", "the host offers virtual machines, so tenants need not share its kernel",
				"set isolation=vm, or confirm with isolation=container that they should"))
		}
		if s.tunnelInterface != "" {
			report.Findings = append(report.Findings, checkTunnels(ctx, d.api, s.tunnelInterface))
		}
		now, err := d.api.Clock(ctx)
		report.Time = now.UnixMilli()
		return err
	})
	return report, err
}

func checkDatastores(datastores []model.HostDatastore) model.Finding {
	if len(datastores) == 0 {
		return failed("datastores", "the host has no storage pool", "create one with 'lxc storage create default btrfs'")
	}
	var names []string
	for _, d := range datastores {
		names = append(names, d.Name+" ("+d.Type+")")
	}
	return passed("datastores", strings.Join(names, ", "))
}

func checkNetworks(names []string) model.Finding {
	if len(names) == 0 {
		return failed("networks", "the host has no managed network and no bridge", "create one with 'lxc network create lxdbr0'")
	}
	return passed("networks", strings.Join(names, ", "))
}

// An unprivileged node sends all its firewall rules in one message, and cannot enlarge the
// socket's buffer.
const (
	socketBufferKey = "net.core.wmem_default"
	minSocketBuffer = 8 << 20
)

// checkKernel checks the settings that LXD's API does not report.
func checkKernel(local bool) model.Finding {
	var size int64
	if local {
		size, _ = readSysctl(socketBufferKey) // older kernels hide it in network namespaces
	}
	return checkSocketBuffer(size)
}

// checkSocketBuffer takes the buffer's size in bytes, or 0 if it is unknown.
func checkSocketBuffer(size int64) model.Finding {
	const check = "socket buffer"
	action := fmt.Sprintf("run 'sysctl -w %s=%d' on the host, and add the setting to /etc/sysctl.d", socketBufferKey, minSocketBuffer)
	switch {
	case size == 0:
		return warning(check, "cannot read "+socketBufferKey+"; with Linux's default, Kubernetes nodes fail at a few dozen Services", action)
	case size < minSocketBuffer:
		return warning(check, fmt.Sprintf("%s is %d, which is too small for Kubernetes nodes with many Services", socketBufferKey, size), action)
	}
	return passed(check, fmt.Sprintf("%s is %d", socketBufferKey, size))
}

// checkBridgeFilter looks for br_netfilter, which neither the kernel nor the daemon loads on demand.
// The address filters of containers and virtual machines need it, and so do pods in containers.
func checkBridgeFilter(local bool, sysctl func(key string) (int64, error)) model.Finding {
	const (
		check  = "kernel modules"
		key    = "net.bridge.bridge-nf-call-ip6tables"
		effect = "nodes on filtered subnets do not start"
		load   = "run 'modprobe br_netfilter' on the host, and add br_netfilter to a file in /etc/modules-load.d"
	)
	if !local {
		return warning(check, "cannot see whether br_netfilter is loaded; without it, "+effect, load)
	}
	switch on, err := sysctl(key); {
	case err != nil:
		return warning(check, "br_netfilter is not loaded, so "+effect+", and Kubernetes nodes in containers cannot load it", load)
	case on == 0:
		return warning(check, key+" is 0, so "+effect, "run 'sysctl -w "+key+"=1' on the host, and add the setting to /etc/sysctl.d")
	}
	return passed(check, "br_netfilter is loaded")
}

func passed(check, message string) model.Finding {
	return model.Finding{Check: check, Severity: model.SeverityOK, Message: message}
}

func warning(check, message, action string) model.Finding {
	return model.Finding{Check: check, Severity: model.SeverityWarning, Message: message, Action: action}
}

func failed(check, message, action string) model.Finding {
	return model.Finding{Check: check, Severity: model.SeverityError, Message: message, Action: action}
}
