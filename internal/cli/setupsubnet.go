package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// subnetChoice is what the user says about the first subnet. Empty fields follow the host's proposal.
type subnetChoice struct{ network, cidr, addresses, gateway, dns string }

// validate checks the addresses, and that they are in the CIDR if there is one.
func (c subnetChoice) validate() error {
	start, end, err := parseRange(c.addresses)
	if err != nil {
		return err
	}
	if start != "" && netip.MustParseAddr(end).Less(netip.MustParseAddr(start)) {
		return usagef("--range must not end before it starts (was %q)", c.addresses)
	}
	for _, server := range splitList(c.dns) {
		if _, err := netip.ParseAddr(server); err != nil {
			return usagef("--dns must be IP addresses (was %q)", server)
		}
	}
	network, err := netip.ParsePrefix(cmp.Or(c.cidr, "0.0.0.0/0"))
	if err != nil || !network.Addr().Is4() || network != network.Masked() {
		return usagef("--cidr must be an IPv4 network, such as 10.0.0.0/24 (was %q)", c.cidr)
	}
	for _, given := range [][2]string{{"gateway", c.gateway}, {"range", start}, {"range", end}} {
		if address, _ := netip.ParseAddr(given[1]); given[1] != "" && !network.Contains(address) {
			return usagef("--%s must be in %s (was %q)", given[0], cmp.Or(c.cidr, "an IPv4 network"), given[1])
		}
	}
	return nil
}

// complete returns the subnet for a host: the first proposal that agrees with the choice, changed
// by it. note says what the user should check.
func (c subnetChoice) complete(host model.HostReport) (spec model.SubnetCreateSpec, note string, err error) {
	networks := networkNames(host.Networks)
	i := slices.IndexFunc(host.Subnets, func(p model.SubnetProposal) bool {
		return (c.network == "" || slices.Contains(p.Spec.PortGroups.Names, c.network)) && (c.cidr == "" || c.cidr == p.Spec.CIDR)
	})
	if c.network == "" && len(networks) == 1 && i < 0 {
		c.network = networks[0]
	}
	switch list := strings.Join(networks, ", "); {
	case i >= 0:
		spec, note = host.Subnets[i].Spec, host.Subnets[i].Note
	case c.network == "":
		return spec, "", usagef("--network is required; the host has %s", cmp.Or(list, "none"))
	case len(networks) > 0 && !slices.Contains(networks, c.network):
		return spec, "", usagef("--network must be one of %s (was %q)", list, c.network)
	case c.cidr == "":
		return spec, "", usagef("the host does not know the addresses of network %s; pass --cidr, --range and --gateway", c.network)
	default:
		spec = model.SubnetCreateSpec{PortGroups: model.PortGroups{Names: []string{c.network}}, CIDR: c.cidr}
	}
	if c.cidr = spec.CIDR; c.addresses != "" {
		note = ""
		if spec.RangeStart, spec.RangeEnd, err = parseRange(c.addresses); err != nil {
			return spec, "", err
		}
	}
	if c.dns != "" {
		spec.DNS = splitList(c.dns)
	}
	spec.Name, spec.Gateway = cmp.Or(spec.Name, firstSubnet), cmp.Or(c.gateway, spec.Gateway)
	return spec, note, c.validate()
}

// subnetText describes a subnet in one line.
func subnetText(spec model.SubnetCreateSpec) string {
	text := fmt.Sprintf("%s on %s", spec.CIDR, cmp.Or(strings.Join(spec.PortGroups.Names, ", "), "a new network that Pleiad creates"))
	if spec.RangeStart != "" {
		text += fmt.Sprintf(", VMs get %s to %s", spec.RangeStart, spec.RangeEnd)
	}
	return text
}

// subnetStep creates the subnet for the nodes.
type subnetStep struct{ *setup }

func (u subnetStep) ensureSubnet(ctx context.Context) error {
	if err := u.awaitEarlier(ctx, "CREATE_NETWORK"); err != nil {
		return err
	}
	existing, err := u.api.Subnets.List(ctx)
	if err != nil {
		return err
	}
	chosen := u.subnet.network != "" || u.subnet.cidr != ""
	match := slices.IndexFunc(existing, func(n model.Subnet) bool {
		sameNetwork := u.subnet.network == "" || slices.Contains(n.PortGroups.Names, u.subnet.network)
		return sameNetwork && n.CIDR != "" && n.CIDR == cmp.Or(u.subnet.cidr, n.CIDR)
	})
	switch {
	case chosen && match >= 0:
		u.result.subnetID = existing[match].ID
		u.out.say("Nothing to do: subnet %s exists", existing[match].Name)
		return nil
	case !chosen && u.done(model.SetupSubnet):
		return u.skip(model.SetupSubnet)
	case !chosen && len(existing) > 0:
		return u.blocked(model.SetupSubnet)
	}
	report, err := u.inspectHost(ctx)
	if err != nil {
		return err
	}
	if u.prompt.interactive && u.subnet.cidr == "" {
		if err := u.askForSubnet(report); err != nil {
			return err
		}
	}
	spec, note, err := u.subnet.complete(report)
	if err != nil {
		return err
	}
	u.out.say("Creating %s", subnetText(spec))
	if note != "" && !u.prompt.interactive {
		fmt.Fprintf(u.env.Stderr, "Warning: subnet %s: %s\n", subnetText(spec), oneLine(note))
	}
	task, err := u.api.Subnets.Create(ctx, spec)
	u.result.subnetID, err = u.await(ctx, task, err)
	return err
}

// inspectHost checks the host that the flags describe, or else the first one that is ready.
func (u *setup) inspectHost(ctx context.Context) (none model.HostReport, _ error) {
	known, err := u.api.Hosts.All(ctx)
	if err != nil {
		return none, err
	}
	host, err := u.describedHost(ctx, known)
	if err != nil {
		return none, err
	}
	if host == nil {
		i := slices.IndexFunc(known, func(h model.Host) bool { return h.State == model.HostReady })
		if i < 0 {
			return none, u.blocked(model.SetupHost)
		}
		host = &known[i]
	}
	return u.api.Hosts.Check(ctx, host.ID)
}

// askForSubnet offers the host's proposals, and then asks for what the chosen one leaves open.
func (u subnetStep) askForSubnet(host model.HostReport) error {
	c := &u.subnet
	proposal, err := u.pickProposal(host.Subnets)
	if err != nil {
		return err
	}
	if proposal == nil {
		err = u.askForNetwork(host.Networks)
		proposal = &model.SubnetProposal{}
	} else if c.cidr = proposal.Spec.CIDR; len(proposal.Spec.PortGroups.Names) > 0 {
		c.network = proposal.Spec.PortGroups.Names[0]
	}
	if proposal.Note != "" {
		fmt.Fprintln(u.env.Stderr, "Note:", oneLine(proposal.Note))
	}
	spec := proposal.Spec
	if err != nil || spec.HostID != "" { // Pleiad chooses the addresses of a network that it creates
		return err
	}
	questions := []question{{flag: "range", prompt: "Addresses that only Pleiad's VMs use, as START-END", value: &c.addresses}}
	if spec.RangeStart != "" {
		questions[0].fallback = spec.RangeStart + "-" + spec.RangeEnd
	}
	if spec.Gateway == "" {
		questions = append(questions, question{prompt: "Gateway", value: &c.gateway, optional: true})
	}
	if len(spec.DNS) == 0 {
		questions = append(questions, question{prompt: "DNS servers, comma separated", value: &c.dns, optional: true})
	}
	return u.prompt.ask(questions...)
}

// pickProposal returns the proposal for --network or the one that the user picks, or nil.
func (u subnetStep) pickProposal(all []model.SubnetProposal) (*model.SubnetProposal, error) {
	i := slices.IndexFunc(all, func(p model.SubnetProposal) bool { return slices.Contains(p.Spec.PortGroups.Names, u.subnet.network) })
	if u.subnet.network == "" && len(all) > 0 {
		var offered []string
		for _, p := range all {
			offered = append(offered, subnetText(p.Spec))
		}
		picked, err := u.prompt.pick("Where should the nodes be?", append(offered, "other addresses"))
		if err != nil {
			return nil, err
		}
		i = slices.Index(offered, picked)
	}
	if i < 0 {
		return nil, nil
	}
	return &all[i], nil
}

func (u subnetStep) askForNetwork(networks []model.HostNetwork) (err error) {
	c := &u.subnet
	if c.network == "" && len(networks) > 0 {
		if c.network, err = u.prompt.pick("Which network of the host should the nodes be on?", networkNames(networks)); err != nil {
			return err
		}
	}
	return u.prompt.ask(
		question{flag: "network", prompt: "Network of the host", value: &c.network},
		question{flag: "cidr", prompt: "CIDR of the network, such as 10.0.0.0/24", value: &c.cidr})
}

func networkNames(networks []model.HostNetwork) (names []string) {
	for _, n := range networks {
		names = append(names, n.Name)
	}
	return names
}
