package node

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
)

// cloud-init's names for the documents that describe an instance.
const (
	userDataFile      = "user-data"
	metaDataFile      = "meta-data"
	networkConfigFile = "network-config"
)

// plainVMError means that the hypervisor describes a VM that is not a node.
type plainVMError struct {
	// machine has only a host name and network settings.
	machine bootstrap.Bootstrap
}

func (*plainVMError) Error() string { return "this VM is not a cluster node" }

// readInstance returns the bootstrap document in an instance's user data, or a *plainVMError if
// the instance has only meta-data. read returns nothing for a document that does not exist.
func readInstance(read func(file string) ([]byte, error)) (bootstrap.Bootstrap, error) {
	userData, err := read(userDataFile)
	if err != nil {
		return bootstrap.Bootstrap{}, fmt.Errorf("%s: %w", userDataFile, err)
	}
	if b, err := bootstrap.ParseUserData(userData); !errors.Is(err, bootstrap.ErrNotOurs) {
		return b, err
	}
	metaData, err := read(metaDataFile)
	if err != nil {
		return bootstrap.Bootstrap{}, fmt.Errorf("%s: %w", metaDataFile, err)
	}
	if len(metaData) == 0 {
		return bootstrap.Bootstrap{}, errAbsent
	}
	networkConfig, err := read(networkConfigFile)
	if err != nil {
		return bootstrap.Bootstrap{}, fmt.Errorf("%s: %w", networkConfigFile, err)
	}
	machine, err := parseMetaData(metaData, networkConfig)
	if err != nil {
		return bootstrap.Bootstrap{}, fmt.Errorf("%s: %w", metaDataFile, err)
	}
	return bootstrap.Bootstrap{}, &plainVMError{machine}
}

// ethernet is the part of an interface in cloud-init's network configuration that drivers write.
type ethernet struct {
	Match       struct{ MACAddress string }
	Addresses   []netip.Prefix
	MTU         int
	Routes      []struct{ To, Via string }
	Nameservers struct{ Addresses []string }
}

// parseMetaData returns the host name and the network settings of an instance. The network
// configuration is either part of the meta-data or a separate document.
func parseMetaData(metaData, networkConfig []byte) (bootstrap.Bootstrap, error) {
	var doc struct {
		Hostname string `json:"local-hostname"`
		Network  struct{ Ethernets map[string]ethernet }
	}
	if err := errors.Join(yaml.Unmarshal(metaData, &doc), yaml.Unmarshal(networkConfig, &doc.Network)); err != nil {
		return bootstrap.Bootstrap{}, err
	}
	b := bootstrap.Bootstrap{Hostname: doc.Hostname}
	for _, name := range slices.Sorted(maps.Keys(doc.Network.Ethernets)) {
		e := doc.Network.Ethernets[name]
		n := model.VMNetwork{MACAddress: e.Match.MACAddress, DNS: e.Nameservers.Addresses, MTU: e.MTU}
		if len(e.Addresses) > 0 {
			n.IPAddress, n.Prefix = e.Addresses[0].Addr().String(), e.Addresses[0].Bits()
		}
		for _, r := range e.Routes {
			if r.To == "0.0.0.0/0" || r.To == "default" {
				n.Gateway = r.Via
			}
		}
		b.Network = append(b.Network, n)
	}
	return b, b.ValidateMachine()
}
