package spec

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/volume"

	"github.com/pleiad/pleiad/internal/model"
)

// Summary corrects what the Engine says about its container in a list.
func (m Member) Summary(s container.Summary) container.Summary {
	s.ID, s.Names, s.Image, s.ImageID, s.Labels = m.ID, []string{"/" + m.Name}, m.Image, m.ImageID, m.Labels
	s.Created, s.HostConfig.NetworkMode = m.CreatedTime/1000, m.NetworkMode
	s.NetworkSettings, s.Ports = &container.NetworkSettingsSummary{Networks: m.endpoints()}, []container.PortSummary{}
	if s.State != container.StateRunning && s.State != container.StatePaused {
		return s
	}
	for _, p := range m.Ports {
		shown := container.PortSummary{Type: p.Protocol, PrivatePort: uint16(p.Private), PublicPort: uint16(p.Public)}
		if p.Public != 0 {
			shown.IP = m.address()
		}
		s.Ports = append(s.Ports, shown)
	}
	return s
}

// Inspection corrects the Engine's description of its container. It keeps the fields that Docker's
// current types have dropped, because clients of older versions read them.
func (m Member) Inspection(described []byte) ([]byte, error) {
	var whole map[string]any
	d := json.NewDecoder(bytes.NewReader(described))
	d.UseNumber()
	if err := d.Decode(&whole); err != nil {
		return nil, err
	}
	ports, bindings := m.portMaps()
	changes := map[string]map[string]any{
		"Config":          {"Image": m.Image},
		"HostConfig":      {"NetworkMode": m.NetworkMode, "PortBindings": bindings, "Dns": m.DNS},
		"NetworkSettings": {"Networks": m.endpoints(), "Ports": ports},
	}
	if nic := m.Interface; m.NetworkMode != network.NetworkNone {
		maps.Copy(changes["NetworkSettings"], map[string]any{"IPAddress": nic.IPAddress, "IPPrefixLen": nic.Prefix, "Gateway": nic.Gateway, "MacAddress": nic.MACAddress})
	}
	for name, fields := range changes {
		if part, ok := whole[name].(map[string]any); ok {
			maps.Copy(part, fields)
		}
	}
	return json.Marshal(whole)
}

// portMaps returns all ports with their addresses, and the published ones as a request has them.
func (m Member) portMaps() (all, published network.PortMap) {
	all, published = network.PortMap{}, network.PortMap{}
	for _, p := range m.Ports {
		key, _ := network.PortFrom(uint16(p.Private), network.IPProtocol(p.Protocol))
		if p.Public == 0 {
			all[key] = nil
			continue
		}
		public := strconv.Itoa(p.Public)
		all[key] = append(all[key], network.PortBinding{HostIP: m.address(), HostPort: public})
		published[key] = append(published[key], network.PortBinding{HostPort: public})
	}
	return all, published
}

func (m Member) endpoints() map[string]*network.EndpointSettings {
	all := map[string]*network.EndpointSettings{}
	for _, in := range m.Memberships() {
		e := &network.EndpointSettings{NetworkID: in.NetworkID, Aliases: in.Aliases, Links: in.Links}
		if !IsBuiltIn(in.Network) {
			e.DNSNames = m.Names(in)
		}
		if in.Network != network.NetworkNone {
			e.IPAddress, e.IPPrefixLen = m.address(), m.Interface.Prefix
			e.Gateway, _ = netip.ParseAddr(m.Interface.Gateway) // a subnet may have none
		}
		all[in.Network] = e
	}
	return all
}

// Describe returns Docker's view of a network. all are the containers of its project.
func (n *Network) Describe(all []Member) network.Inspect {
	described := network.Inspect{
		Network: network.Network{
			Name: n.Name, ID: n.ID, Created: time.UnixMilli(n.CreatedTime).UTC(), Scope: "local", Driver: network.NetworkBridge, EnableIPv4: true,
			IPAM: network.IPAM{Driver: "default", Config: []network.IPAMConfig{}}, Options: map[string]string{}, Labels: orEmpty(n.Labels),
		},
		Containers: map[string]network.EndpointResource{},
	}
	switch n.Name {
	case network.NetworkHost:
		described.Driver = "host"
	case network.NetworkNone:
		described.Driver = "null"
	}
	for _, m := range all {
		if m.ID != "" && slices.ContainsFunc(m.Memberships(), func(in Membership) bool { return in.NetworkID == n.ID }) {
			described.Containers[m.ID] = network.EndpointResource{Name: m.Name, IPv4Address: netip.PrefixFrom(m.address(), m.Interface.Prefix)}
		}
	}
	return described
}

// Describe returns Docker's view of a volume.
func (v *Volume) Describe(d *model.Disk) volume.Volume {
	return volume.Volume{
		Name: v.Name, Driver: Driver, Scope: "local", Labels: orEmpty(v.Labels), Options: orEmpty(v.Options),
		CreatedAt: time.UnixMilli(d.CreatedTime).UTC().Format(time.RFC3339),
		Status:    map[string]any{"diskId": d.ID, "capacityGb": d.CapacityGB, "flavor": d.Flavor, "state": d.State},
	}
}

func orEmpty(m map[string]string) map[string]string {
	if m == nil {
		return map[string]string{}
	}
	return m
}
