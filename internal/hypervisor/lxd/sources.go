package lxd

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// Incus can filter each interface on a bridge with an ACL. An ACL never changes, because Incus 6.0 would not apply that
// to the interfaces that use it. Its name has the interface's MAC address and a hash of its rules.

const (
	extensionNICACLs = "network_bridge_acl_devices"

	keyACLs           = "security.acls"
	keyDefaultIngress = keyACLs + ".default.ingress.action"
	keyDefaultEgress  = keyACLs + ".default.egress.action"
)

var _ hypervisor.Firewall = (*Driver)(nil)

func (p platform) restrictsSources() bool { return p.has(extensionNICACLs) && p.Firewall == "nftables" }

func aclPrefix(mac string) string {
	return "pleiad-" + strings.ToLower(strings.ReplaceAll(mac, ":", "")) + "-"
}

func sourcesACL(n model.VMNetwork) lxdapi.ACL {
	sources := strings.Join(n.Sources, ",")
	dhcp := lxdapi.ACLRule{Action: "allow", State: "enabled", Protocol: "udp", SourcePort: "67", DestinationPort: "68"}

	acl := lxdapi.ACL{Name: fmt.Sprintf("%s%.6x", aclPrefix(n.MACAddress), sha256.Sum256([]byte(sources))), Ingress: []lxdapi.ACLRule{dhcp}}
	if sources != "" {
		acl.Ingress = append(acl.Ingress, lxdapi.ACLRule{Action: "allow", State: "enabled", Source: sources})
	}
	return acl
}

// restrict gives the device of an interface its sources, or removes them.
func restrict(ctx context.Context, c *lxdapi.Client, device map[string]string, n model.VMNetwork) error {
	maps.DeleteFunc(device, func(key, _ string) bool { return strings.HasPrefix(key, keyACLs) })
	if !n.Restricted {
		return nil
	}

	acl := sourcesACL(n)
	device[keyACLs], device[keyDefaultIngress], device[keyDefaultEgress] = acl.Name, "drop", "allow"
	return ensure(ctx, c, "network-acls", acl.Name, acl, func(lxdapi.ACL) bool { return true })
}

// SetSources implements hypervisor.Firewall.
func (d *Driver) SetSources(ctx context.Context, id string, networks []model.VMNetwork) error {
	return d.call(ctx, "change the allowed sources of VM "+id, changeTimeout, func(ctx context.Context) error {
		return change(ctx, d.api, id, once, func(inst *lxdapi.Instance) error { return setSources(ctx, d.api, inst, networks) })
	})
}

func setSources(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance, networks []model.VMNetwork) error {
	devices := lxdapi.Devices{}
	for i, n := range networks {
		name := fmt.Sprintf("eth%d", i)
		if devices[name] = maps.Clone(inst.Devices[name]); devices[name] == nil {
			return fmt.Errorf("it has no interface %s", name)
		}
		if err := restrict(ctx, c, devices[name], n); err != nil {
			return err
		}
	}

	err := lxdapi.Update(ctx, c, lxdapi.Path("instances", inst.Name), func(put *lxdapi.InstancePut) (changed bool) {
		for name, device := range devices {
			changed = changed || !maps.Equal(put.Devices[name], device)
			put.Devices[name] = device
		}
		return changed
	})
	if err != nil {
		return err
	}
	return pruneACLs(ctx, c, devices)
}

// pruneACLs deletes the ACLs that were made for devices, except those that the devices name.
func pruneACLs(ctx context.Context, c *lxdapi.Client, devices lxdapi.Devices) error {
	all, err := lxdapi.List[lxdapi.ACL](ctx, c, lxdapi.Path("network-acls"))
	for _, acl := range all {
		isLeft := func(device map[string]string) bool {
			return strings.HasPrefix(acl.Name, aclPrefix(device["hwaddr"])) && acl.Name != device[keyACLs]
		}
		if !slices.ContainsFunc(slices.Collect(maps.Values(devices)), isLeft) {
			continue
		}

		if _, err := c.Do(ctx, http.MethodDelete, lxdapi.Path("network-acls", acl.Name), nil); err != nil {
			return err
		}
	}
	return err
}

// removeACLs deletes the ACLs of an instance that is gone.
func removeACLs(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance) error {
	devices := lxdapi.Devices{}
	for name, device := range inst.Devices {
		if device[keyACLs] != "" {
			devices[name] = map[string]string{"hwaddr": device["hwaddr"]}
		}
	}

	if len(devices) == 0 {
		return nil
	}
	return pruneACLs(ctx, c, devices)
}
