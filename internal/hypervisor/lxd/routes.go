package lxd

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// A floating address passes LXD's filter only if it is one of the interface's routes. LXD also
// adds those routes to the host when it starts the instance, and fails if they exist. To run two
// instances with the same floating address on one machine, we must remove the host's routes again.

const (
	keyRoutes         = "ipv4.routes"
	keyExternalRoutes = "ipv4.routes.external"
	// keyFirstRoutes has the routes that a new node gets right after its first start.
	keyFirstRoutes = "user.pleiad.first-routes"
	// floatingNIC is the only interface that has floating addresses.
	floatingNIC = "eth0"
)

func routesOf(inst *lxdapi.Instance) string { return inst.Devices[floatingNIC][keyRoutes] }

// postponeRoutes lets a new node start without its floating addresses. The nodes that share one would
// otherwise start one after another.
func postponeRoutes(post *lxdapi.NewInstance) {
	device := post.Devices[floatingNIC]
	if onlyFloating := device["ipv4.address"] != ""; onlyFloating && device[keyRoutes] != "" {
		post.Config[keyFirstRoutes] = device[keyRoutes]
		delete(device, keyRoutes)
	}
}

// startBeforeRoutes starts a new node, and adds the postponed routes while it boots.
func startBeforeRoutes(ctx context.Context, c *lxdapi.Client, turns *driverkit.Locks, inst *lxdapi.Instance) error {
	if inst.StatusCode != lxdapi.Running {
		if err := setState(ctx, c, inst, "start", false, -1); err != nil {
			return err
		}
	}
	routes := inst.Config[keyFirstRoutes]
	unlock, err := turns.Lock(ctx, routes) // faster than the retries of claimRoutes
	if err != nil {
		return err
	}
	defer unlock()
	started := *inst
	started.StatusCode = lxdapi.Running
	return replaceRoutes(ctx, c, &started, routes)
}

// startWithRoutes starts an instance as soon as no other has its routes, and then releases them.
func startWithRoutes(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance) error {
	if inst.StatusCode == lxdapi.Running {
		return releaseRoutes(ctx, c, inst) // an earlier call may have been interrupted
	}
	if inst.Devices[floatingNIC][keyExternalRoutes] != "" { // it stopped just before releaseRoutes
		if err := setExternalRoutes(ctx, c, inst, ""); err != nil {
			return err
		}
	}
	if err := claimRoutes(ctx, c, routesOf(inst), func() error { return setState(ctx, c, inst, "start", false, -1) }); err != nil {
		return err
	}
	return releaseRoutes(ctx, c, inst)
}

// SetFloating implements hypervisor.Filters.
func (d *Driver) SetFloating(ctx context.Context, id string, n model.VMNetwork) error {
	return d.call(ctx, "change the address filter of VM "+id, changeTimeout, func(ctx context.Context) error {
		wanted, err := nic(ctx, d.api, floatingNIC, n)
		if err != nil {
			return err
		}
		return change(ctx, d.api, id, once, func(inst *lxdapi.Instance) error { return replaceRoutes(ctx, d.api, inst, wanted[keyRoutes]) })
	})
}

func replaceRoutes(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance, routes string) error {
	if routes == "" && routesOf(inst) == "" && inst.Config[keyFirstRoutes] == "" { // only bridges accept the settings
		return nil
	}
	err := claimRoutes(ctx, c, routes, func() error {
		return updateNIC(ctx, c, inst, map[string]string{keyRoutes: routes, keyExternalRoutes: ""})
	})
	if err != nil || inst.StatusCode == lxdapi.Stopped {
		return err
	}
	if inst, err = ours(ctx, c, inst.Config[keyID]); err != nil {
		return err
	}
	return releaseRoutes(ctx, c, inst)
}

// claimRoutes repeats an operation that adds routes to the host while another instance has them.
func claimRoutes(ctx context.Context, c *lxdapi.Client, routes string, add func() error) error {
	const attempts, pause = 60, 500 * time.Millisecond
	for attempt := 1; ; attempt++ {
		err := add()
		if nextHopRefused(err) {
			return model.Errorf(model.CodeUnsupported, "the daemon cannot pass the floating addresses %s, because the bridge has no address in their subnet: %v", routes, err).
				WithAction(actionNextHop)
		}
		if !routeExists(err) {
			return err
		}
		if attempt == attempts {
			return leftoverRoute(routes, err)
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
		if attempt%4 == 0 {
			releaseForOthers(ctx, c, routes)
		}
	}
}

// leftoverRoute explains a route that no instance gives up. The API cannot remove it, because no instance has it.
func leftoverRoute(routes string, refusal error) error {
	all := strings.Split(routes, ",")
	named := slices.IndexFunc(all, func(route string) bool { return strings.Contains(refusal.Error(), " "+route+" ") })
	route := all[max(named, 0)]

	return model.Errorf(model.CodeHypervisorError, "the host has a leftover route to the floating address %s, as after a crash of its daemon", route).
		WithAction("as root on the host, run 'ip route del %s'", route)
}

// releaseForOthers releases the routes of an instance that was started without us, such as by a
// reboot. It ignores errors, because the caller's next attempt shows whether it worked.
func releaseForOthers(ctx context.Context, c *lxdapi.Client, routes string) {
	all, _ := lxdapi.List[lxdapi.Instance](ctx, c, lxdapi.Path("instances"))
	for _, other := range all {
		if other.Config[keyID] != "" && other.StatusCode == lxdapi.Running && overlap(routesOf(&other), routes) {
			_ = releaseRoutes(ctx, c, &other)
		}
	}
}

func overlap(a, b string) bool {
	return slices.ContainsFunc(strings.Split(a, ","), func(route string) bool { return slices.Contains(strings.Split(b, ","), route) })
}

// releaseRoutes removes a running instance's routes from the host. The API has no call for that,
// so we ask for each route twice. LXD removes the routes, fails to add the duplicate, and leaves
// the configuration and the filter as they were.
func releaseRoutes(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance) error {
	if err := setExternalRoutes(ctx, c, inst, routesOf(inst)); !routeExists(err) {
		return err
	}
	return nil
}

func setExternalRoutes(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance, routes string) error {
	return updateNIC(ctx, c, inst, map[string]string{keyExternalRoutes: routes})
}

func updateNIC(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance, settings map[string]string) error {
	return lxdapi.Update(ctx, c, lxdapi.Path("instances", inst.Name), func(put *lxdapi.InstancePut) bool {
		device, ok := put.Devices[floatingNIC]
		if ok {
			maps.Copy(device, settings)
			delete(put.Config, keyFirstRoutes)
		}
		return ok
	})
}

func routeExists(err error) bool { return routeFailed(err, "file exists") }

// nextHopRefused recognizes the kernel's answer if the host has no route to the instance's address.
func nextHopRefused(err error) bool {
	return routeFailed(err, "network is unreachable") || routeFailed(err, "invalid gateway")
}

func routeFailed(err error, reason string) bool {
	if !isAnswer(err) {
		return false
	}
	message := strings.ToLower(err.Error())
	return strings.Contains(message, "route") && strings.Contains(message, reason)
}

const actionNextHop = "run 'ip route add SUBNET dev BRIDGE' on the host at each boot, give the bridge an address in the subnet, use an unfiltered subnet, or run Incus 6.0 or LXD on the host"

// checkNextHops warns that Incus 7 makes the instance's address the next hop of its routes. No
// API extension announces that, and no setting turns it off.
func (p platform) checkNextHops(s settings, networks []model.HostNetwork) []model.Finding {
	if !p.isIncus() || !parseVersion(p.ServerVersion).atLeast(7, 0) {
		return nil
	}
	var bare []string
	for _, n := range networks {
		if n.Address == "" {
			bare = append(bare, n.Name)
		}
	}
	if s.tunnelInterface != "" {
		bare = append(bare, "those that Pleiad extends from another host")
	}
	if len(bare) == 0 {
		return nil
	}
	return []model.Finding{warning("floating addresses",
		"Incus "+p.ServerVersion+" cannot start control plane nodes on a filtered subnet of these bridges, which have no IPv4 address: "+strings.Join(bare, ", "),
		actionNextHop)}
}
