package lxd

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// containerConfig returns the configuration that only system containers have.
func containerConfig(spec hypervisor.VMSpec, s settings, p platform) map[string]string {
	config, lxc := privileges(workloadOf(spec), s, p)
	for k, v := range spec.Environment {
		config["environment."+k] = v
	}
	if labelPattern.MatchString(spec.Name) {
		lxc = append(lxc, "lxc.uts.name = "+spec.Name)
	}
	if !spec.Node { // a node's agent sets its own addresses
		config[keyNetworkConfig] = networkConfig(spec.Networks)
		for i, n := range spec.Networks {
			lxc = append(lxc, staticAddress(i, n)...)
		}
	}
	if len(lxc) > 0 {
		config["raw.lxc"] = strings.Join(lxc, "\n")
	}
	return config
}

func workloadOf(spec hypervisor.VMSpec) model.Workload {
	if !spec.Node {
		return model.WorkloadPrograms
	}
	return cmp.Or(spec.Workload, model.WorkloadPods)
}

// privileges returns the settings of LXD and of LXC that a workload needs in addition to those
// of an unprivileged container. No workload gets more devices or capabilities than LXD's defaults.
func privileges(w model.Workload, s settings, p platform) (config map[string]string, lxc []string) {
	if w == model.WorkloadPrograms {
		return map[string]string{}, nil
	}
	config = map[string]string{
		"security.nesting": "true",
		// All nodes of a host share one user's quota of 200 keys, and runc and systemd use one for
		// each container and service. Both work without keys if the call fails with ENOSYS.
		"security.syscalls.deny": "keyctl errno 38",
	}
	// LXD does this by itself only with control groups v2. With v1, systemd would leave the cpu
	// and cpuacct groups empty, and the limits of inner containers would fail.
	lxc = []string{"lxc.mount.auto = cgroup:rw:force"}
	switch {
	case w == model.WorkloadPods && p.appArmorBlocksPods():
		lxc = append(lxc, "lxc.apparmor.profile = unconfined")
	case w == model.WorkloadContainers && s.routingMesh && p.missingController("devices") == "":
		// Only the host's root may configure IP_VS.
		config["security.privileged"] = "true"
	}
	return config, lxc
}

// networkConfig returns the addresses for images with cloud-init, which would otherwise
// replace them with addresses from DHCP. The format is cloud-init's networking config version 2.
func networkConfig(networks []model.VMNetwork) string {
	type nameservers struct {
		Addresses []string `json:"addresses"`
	}
	type ethernet struct {
		DHCP4       bool         `json:"dhcp4"`
		Addresses   []string     `json:"addresses,omitempty"`
		MTU         int          `json:"mtu,omitempty"`
		Gateway4    string       `json:"gateway4,omitempty"`
		Nameservers *nameservers `json:"nameservers,omitempty"`
	}
	ethernets := map[string]ethernet{}
	for i, n := range networks {
		e := ethernet{DHCP4: n.IPAddress == "", MTU: n.MTU}
		if !e.DHCP4 {
			e.Addresses = []string{fmt.Sprintf("%s/%d", n.IPAddress, n.Prefix)}
			if i == 0 {
				e.Gateway4 = n.Gateway
			}
			if len(n.DNS) > 0 {
				e.Nameservers = &nameservers{n.DNS}
			}
		}
		ethernets[fmt.Sprintf("eth%d", i)] = e
	}
	return toJSON(map[string]any{"version": 2, "ethernets": ethernets})
}

// staticAddress returns LXC settings that give an interface its address before the first
// process starts, so that it does not depend on the network or the image.
func staticAddress(index int, n model.VMNetwork) []string {
	addr, err := netip.ParseAddr(n.IPAddress)
	if err != nil || !addr.Is4() || n.Prefix == 0 {
		return nil
	}
	key := fmt.Sprintf("lxc.net.%d.ipv4.", index)
	lines := []string{key + "address = " + netip.PrefixFrom(addr, n.Prefix).String()}
	if gateway, err := netip.ParseAddr(n.Gateway); err == nil && index == 0 {
		lines = append(lines, key+"gateway = "+gateway.String())
	}
	return lines
}
