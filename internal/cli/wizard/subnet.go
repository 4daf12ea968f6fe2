package wizard

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clierr"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/input"
)

// SubnetChoice is what the user says about the first subnet. Empty fields follow the host's proposal.
type SubnetChoice struct {
	Network string // name of a network of the host
	CIDR    string
	Range   string // START-END
	Gateway string
	DNS     string // comma separated
}

// Validate checks the addresses, and that they are in the CIDR if there is one.
func (c SubnetChoice) Validate() error {
	start, end, err := notation.ParseRange(c.Range)
	if err != nil {
		return err
	}
	if start != "" && netip.MustParseAddr(end).Less(netip.MustParseAddr(start)) {
		return clierr.Usagef("--range must not end before it starts (was %q)", c.Range)
	}
	for _, server := range input.List(c.DNS) {
		if _, err := netip.ParseAddr(server); err != nil {
			return clierr.Usagef("--dns must be IP addresses (was %q)", server)
		}
	}
	network, err := netip.ParsePrefix(cmp.Or(c.CIDR, "0.0.0.0/0"))
	if err != nil || !network.Addr().Is4() || network != network.Masked() {
		return clierr.Usagef("--cidr must be an IPv4 network, such as 10.0.0.0/24 (was %q)", c.CIDR)
	}
	for _, given := range [][2]string{{"gateway", c.Gateway}, {"range", start}, {"range", end}} {
		if address, _ := netip.ParseAddr(given[1]); given[1] != "" && !network.Contains(address) {
			return clierr.Usagef("--%s must be in %s (was %q)", given[0], cmp.Or(c.CIDR, "an IPv4 network"), given[1])
		}
	}
	return nil
}

// complete returns the subnet for a host: the first proposal that agrees with the choice, changed
// by it. note says what the user should check.
func (c SubnetChoice) complete(host types.HostReport) (spec types.SubnetCreateSpec, note string, err error) {
	networks := networkNames(host.Networks)
	i := slices.IndexFunc(host.Subnets, func(p types.SubnetProposal) bool {
		return (c.Network == "" || slices.Contains(p.Spec.PortGroups.Names, c.Network)) && (c.CIDR == "" || c.CIDR == p.Spec.CIDR)
	})
	if c.Network == "" && len(networks) == 1 && i < 0 {
		c.Network = networks[0]
	}
	switch list := strings.Join(networks, ", "); {
	case i >= 0:
		spec, note = host.Subnets[i].Spec, host.Subnets[i].Note
	case c.Network == "":
		return spec, "", clierr.Usagef("--network is required; the host has %s", cmp.Or(list, "none"))
	case len(networks) > 0 && !slices.Contains(networks, c.Network):
		return spec, "", clierr.Usagef("--network must be one of %s (was %q)", list, c.Network)
	case c.CIDR == "":
		return spec, "", clierr.Usagef("the host does not know the addresses of network %s; pass --cidr, --range and --gateway", c.Network)
	default:
		spec = types.SubnetCreateSpec{PortGroups: types.PortGroups{Names: []string{c.Network}}, CIDR: c.CIDR}
	}
	if c.CIDR = spec.CIDR; c.Range != "" {
		note = ""
		if spec.RangeStart, spec.RangeEnd, err = notation.ParseRange(c.Range); err != nil {
			return spec, "", err
		}
	}
	if c.DNS != "" {
		spec.DNS = input.List(c.DNS)
	}
	spec.Name, spec.Gateway = cmp.Or(spec.Name, defaultSubnet), cmp.Or(c.Gateway, spec.Gateway)
	return spec, note, c.Validate()
}

// subnetStep creates the subnet for the nodes.
type subnetStep struct{ *run }

func (r subnetStep) ensureSubnet(ctx context.Context) error {
	if err := r.awaitEarlier(ctx, "CREATE_NETWORK"); err != nil {
		return err
	}
	existing, err := r.server.API.Subnets.List(ctx)
	if err != nil {
		return err
	}
	chosen := r.plan.Subnet.Network != "" || r.plan.Subnet.CIDR != ""
	match := slices.IndexFunc(existing, func(n types.Subnet) bool {
		sameNetwork := r.plan.Subnet.Network == "" || slices.Contains(n.PortGroups.Names, r.plan.Subnet.Network)
		return sameNetwork && n.CIDR != "" && n.CIDR == cmp.Or(r.plan.Subnet.CIDR, n.CIDR)
	})
	switch {
	case chosen && match >= 0:
		r.subnetID = existing[match].ID
		r.Terminal.Say("Nothing to do: subnet %s exists", existing[match].Name)
		return nil
	case !chosen && r.done(types.SetupSubnet):
		return r.skip(types.SetupSubnet)
	case !chosen && len(existing) > 0:
		return r.blocked(types.SetupSubnet)
	}
	report, err := r.inspectHost(ctx)
	if err != nil {
		return err
	}
	if r.Terminal.Interactive() && r.plan.Subnet.CIDR == "" {
		if err := r.askForSubnet(report); err != nil {
			return err
		}
	}
	spec, note, err := r.plan.Subnet.complete(report)
	if err != nil {
		return err
	}
	r.Terminal.Say("Creating %s", notation.Subnet(spec))
	if note != "" && !r.Terminal.Interactive() {
		r.Terminal.Warn(fmt.Sprintf("Warning: subnet %s: %s", notation.Subnet(spec), notation.OneLine(note)))
	}
	task, err := r.server.API.Subnets.Create(ctx, spec)
	r.subnetID, err = r.await(ctx, task, err)
	return err
}

// askForSubnet offers the host's proposals, and then asks for what the chosen one leaves open.
func (r subnetStep) askForSubnet(host types.HostReport) error {
	c := &r.plan.Subnet
	proposal, err := r.pickProposal(host.Subnets)
	if err != nil {
		return err
	}
	if proposal == nil {
		err = r.askForNetwork(host.Networks)
		proposal = &types.SubnetProposal{}
	} else if c.CIDR = proposal.Spec.CIDR; len(proposal.Spec.PortGroups.Names) > 0 {
		c.Network = proposal.Spec.PortGroups.Names[0]
	}
	if proposal.Note != "" {
		r.Terminal.Warn("Note: " + notation.OneLine(proposal.Note))
	}
	spec := proposal.Spec
	if err != nil || spec.HostID != "" { // Pleiad chooses the addresses of a network that it creates
		return err
	}
	questions := []Question{{Flag: "range", Prompt: "Addresses that only Pleiad's VMs use, as START-END", Value: &c.Range}}
	if spec.RangeStart != "" {
		questions[0].Fallback = spec.RangeStart + "-" + spec.RangeEnd
	}
	if spec.Gateway == "" {
		questions = append(questions, Question{Prompt: "Gateway", Value: &c.Gateway, Optional: true})
	}
	if len(spec.DNS) == 0 {
		questions = append(questions, Question{Prompt: "DNS servers, comma separated", Value: &c.DNS, Optional: true})
	}
	return r.Terminal.Ask(questions...)
}

// pickProposal returns the proposal for --network or the one that the user picks, or nil.
func (r subnetStep) pickProposal(all []types.SubnetProposal) (*types.SubnetProposal, error) {
	i := slices.IndexFunc(all, func(p types.SubnetProposal) bool {
		return slices.Contains(p.Spec.PortGroups.Names, r.plan.Subnet.Network)
	})
	if r.plan.Subnet.Network == "" && len(all) > 0 {
		var offered []string
		for _, p := range all {
			offered = append(offered, notation.Subnet(p.Spec))
		}
		picked, err := r.Terminal.Pick("Where should the nodes be?", append(offered, "other addresses"))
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

func (r subnetStep) askForNetwork(networks []types.HostNetwork) (err error) {
	c := &r.plan.Subnet
	if c.Network == "" && len(networks) > 0 {
		if c.Network, err = r.Terminal.Pick("Which network of the host should the nodes be on?", networkNames(networks)); err != nil {
			return err
		}
	}
	return r.Terminal.Ask(
		Question{Flag: "network", Prompt: "Network of the host", Value: &c.Network},
		Question{Flag: "cidr", Prompt: "CIDR of the network, such as 10.0.0.0/24", Value: &c.CIDR})
}

func networkNames(networks []types.HostNetwork) (names []string) {
	for _, n := range networks {
		names = append(names, n.Name)
	}
	return names
}
