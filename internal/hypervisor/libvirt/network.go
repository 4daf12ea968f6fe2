package libvirt

import (
	"maps"
	"slices"

	rpc "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"
)

// network says what the name of a network stands for.
type network int

const (
	missingNetwork network = iota
	stoppedNetwork
	activeNetwork
	hostBridge
)

// libvirtNetworks returns the networks that libvirt manages, by name.
func libvirtNetworks(r *request) (map[string]network, error) {
	all := map[string]network{}
	for flag, state := range map[rpc.ConnectListAllNetworksFlags]network{
		rpc.ConnectListNetworksActive: activeNetwork, rpc.ConnectListNetworksInactive: stoppedNetwork,
	} {
		refs, _, err := r.ConnectListAllNetworks(1, flag)
		if err != nil {
			return nil, err
		}
		for _, ref := range refs {
			all[ref.Name] = state
		}
	}
	return all, nil
}

// networks returns the networks that Pleiad may use, by name.
func (r *request) networks() (map[string]network, error) {
	all, err := libvirtNetworks(r)
	names := r.driver.settings.networks
	if err != nil || len(names) == 0 {
		return all, err
	}
	allowed := map[string]network{}
	for _, name := range names {
		if allowed[name] = all[name]; all[name] != missingNetwork {
			continue
		}
		// libvirt's interface driver is optional. Without it, we take the operator's word.
		_, err := r.InterfaceLookupByName(name)
		if ignoreAnswer(err) != nil {
			return nil, err
		}
		if !hasCode(err, rpc.ErrNoInterface) {
			allowed[name] = hostBridge
		}
	}
	return allowed, nil
}

// usable returns the sorted names of the networks that VMs can be attached to now.
func usable(networks map[string]network) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(networks)), func(name string) bool {
		return networks[name] != activeNetwork && networks[name] != hostBridge
	})
}

func checkNetwork(r *request, name string, networks map[string]network) error {
	switch networks[name] {
	case missingNetwork:
		return r.errorf("has no network or bridge %s for Pleiad", name).WithAction("create it, and list it in the host's setting networks")
	case stoppedNetwork:
		return r.errorf("has not started network %s", name).WithAction("run 'virsh net-start %s' on the host", name)
	}
	return nil
}

// bridges returns the Linux bridges that the optional interface driver can describe.
func bridges(r *request) []string {
	var names []string
	refs, _, _ := r.ConnectListAllInterfaces(1, 0)
	for _, ref := range refs {
		if doc, err := parse[libvirtxml.Interface](r.InterfaceGetXMLDesc(ref, 0)); err == nil && doc.Bridge != nil {
			names = append(names, ref.Name)
		}
	}
	return names
}
