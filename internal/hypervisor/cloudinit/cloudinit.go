// Package cloudinit renders the documents that tell a VM with its own kernel its name and its
// addresses. They are JSON, which cloud-init reads as YAML.
package cloudinit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

type object = map[string]any

// MetaData returns the VM's meta-data. It includes the network configuration, which is where
// the VMware data source expects it.
func MetaData(spec hypervisor.VMSpec) []byte {
	doc := object{"instance-id": cmp.Or(spec.GuestID, spec.ID), "local-hostname": spec.Name, "network": network(spec.Networks)}
	if len(spec.Environment) > 0 {
		doc["environment"] = spec.Environment
	}
	return encode(doc)
}

// NetworkConfig returns the network-config file of the NoCloud data source.
func NetworkConfig(spec hypervisor.VMSpec) []byte { return encode(network(spec.Networks)) }

// network matches interfaces by MAC address, because their order in the guest is not
// predictable. Only the first gateway becomes a default route.
func network(networks []model.VMNetwork) object {
	ethernets, routed := object{}, false
	for i, n := range networks {
		nic := object{"match": object{"macaddress": strings.ToLower(n.MACAddress)}, "dhcp4": n.IPAddress == ""}
		if n.IPAddress != "" {
			nic["addresses"] = []string{fmt.Sprintf("%s/%d", n.IPAddress, n.Prefix)}
		}
		if n.Gateway != "" && !routed {
			nic["routes"], routed = []object{{"to": "0.0.0.0/0", "via": n.Gateway}}, true
		}
		if len(n.DNS) > 0 {
			nic["nameservers"] = object{"addresses": n.DNS}
		}
		if n.MTU != 0 {
			nic["mtu"] = n.MTU
		}
		name := fmt.Sprintf("eth%d", i)
		nic["set-name"], ethernets[name] = name, nic
	}
	return object{"version": 2, "ethernets": ethernets}
}

func encode(doc object) []byte {
	data, err := json.Marshal(doc)
	if err != nil { // cannot happen for strings, numbers and booleans
		panic(err)
	}
	return data
}
