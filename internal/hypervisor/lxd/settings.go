package lxd

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Keys of a host's metadata.
const (
	settingIsolation   = "isolation"
	settingRoutingMesh = "routing-mesh"
	settingConsoleLog  = "console-log"
)

// choices has each setting with its values. The first value is the default.
var choices = []model.HostChoice{{
	HostSetting: model.HostSetting{Key: settingIsolation, Help: "container for system containers, or vm for virtual machines, which need KVM"},
	Values:      []string{string(model.IsolationContainer), string(model.IsolationVM)},
}, {
	HostSetting: model.HostSetting{Key: settingRoutingMesh, Help: "true makes Swarm nodes privileged containers, which the routing mesh needs"},
	Values:      []string{"false", "true"},
}, {
	HostSetting: model.HostSetting{Key: settingConsoleLog, Help: "true records the consoles of virtual machines on the host, without a size limit"},
	Values:      []string{"false", "true"},
}}

var tunnelSetting = model.HostSetting{
	Key: "tunnel-interface", Help: "interface on which VXLAN extends the networks that Pleiad creates to other hosts",
}

// settings are the operator's choices for a host.
type settings struct {
	isolation   model.Isolation
	routingMesh bool
	consoleLog  bool
	// tunnelInterface is empty if the host has no tunnels.
	tunnelInterface string
}

func parseSettings(metadata map[string]string) (settings, error) {
	for _, c := range choices {
		if value := metadata[c.Key]; value != "" && !slices.Contains(c.Values, value) {
			return settings{}, model.Errorf(model.CodeHostDriver, "setting %s has the unknown value %q", c.Key, value).
				WithAction("set it to %s", strings.Join(c.Values, " or "))
		}
	}
	return settings{
		isolation:   cmp.Or(model.Isolation(metadata[settingIsolation]), model.IsolationContainer),
		routingMesh: metadata[settingRoutingMesh] == "true",
		consoleLog:  metadata[settingConsoleLog] == "true",

		tunnelInterface: metadata[tunnelSetting.Key],
	}, nil
}

// LXD's types of instances and images.
const (
	typeContainer = "container"
	typeMachine   = "virtual-machine"
)

func (s settings) instanceType() string {
	if s.isolation == model.IsolationVM {
		return typeMachine
	}
	return typeContainer
}

func (s settings) imageFormats() []string {
	if s.isolation == model.IsolationVM {
		return []string{partQCOW2}
	}
	return []string{partSquashfs, partUnified}
}
