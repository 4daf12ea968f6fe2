package spec

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/pleiad/pleiad/internal/model"
)

// maxPorts limits the exposed ports of a container. A range counts with each of its ports.
const maxPorts = 1024

// portsOf returns the sorted ports of a container. It has an address to itself, so a port that may get
// any number keeps its own.
func portsOf(exposed []network.Port, host *container.HostConfig) (all []Port, _ error) {
	wanted := network.PortMap{}
	for _, p := range exposed {
		if wanted[p] = nil; host.PublishAllPorts {
			wanted[p] = []network.PortBinding{{}}
		}
	}
	maps.Copy(wanted, host.PortBindings)
	for p, bindings := range wanted {
		published, err := publish(p, bindings)
		if err != nil {
			return nil, err
		}
		all = append(all, published...)
	}
	slices.SortFunc(all, func(a, b Port) int {
		return cmp.Or(cmp.Compare(a.Protocol, b.Protocol), cmp.Compare(a.Public, b.Public), cmp.Compare(a.Private, b.Private))
	})
	if all = slices.Compact(all); len(all) > maxPorts {
		return nil, Invalid("a container can have at most %d ports (was %d)", maxPorts, len(all)).WithAction("use --network host, which publishes all of them")
	}
	for i, p := range all {
		if i > 0 && p.Public != 0 && p.Public == all[i-1].Public && p.Protocol == all[i-1].Protocol {
			return nil, Invalid("port %d/%s is published twice, for %d and for %d", p.Public, p.Protocol, all[i-1].Private, p.Private)
		}
	}
	return all, nil
}

// publish returns an entry for each binding of a port, or one that is not published.
func publish(p network.Port, bindings []network.PortBinding) (all []Port, _ error) {
	closed := Port{Protocol: string(p.Proto()), Private: int(p.Num())}
	if !slices.Contains([]network.IPProtocol{network.TCP, network.UDP, network.SCTP}, p.Proto()) || p.Num() == 0 {
		return nil, Invalid("invalid port %q: it must be 1 to 65535, with the protocol tcp, udp or sctp", model.Clip(p.String()))
	}
	for _, b := range bindings {
		if b.HostIP.IsLoopback() { // the user does not want others to reach it
			continue
		}
		if b.HostIP.IsValid() && !b.HostIP.IsUnspecified() {
			return nil, Unsupported("publishing a port at "+b.HostIP.String(), "a container has only the address of its machine", "leave out the address")
		}
		open := closed
		first, _, _ := strings.Cut(cmp.Or(b.HostPort, "0"), "-")
		public, err := strconv.ParseUint(first, 10, 16)
		if err != nil {
			return nil, Invalid("invalid host port %q: it must be 1 to 65535", model.Clip(b.HostPort))
		}
		open.Public = cmp.Or(int(public), open.Private)
		all = append(all, open)
	}
	if len(all) == 0 {
		all = append(all, closed)
	}
	return all, nil
}
