package clustercmd

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input"
)

// dnsFlags describe the DNS and the time servers of nodes.
type dnsFlags struct{ zones, hosts, searchDomains, timeServers []string }

func (f *dnsFlags) add(c *cobra.Command) {
	kit.FlagGroup(c, "DNS and time", func(fs *pflag.FlagSet) {
		fs.StringArrayVar(&f.zones, "dns-zone", nil, "`DOMAIN=SERVERS` that answer for it, such as corp.example=10.0.0.2,10.0.0.3; may be repeated")
		fs.StringArrayVar(&f.hosts, "dns-host", nil, "`NAME=ADDRESSES` of a host that DNS does not know; may be repeated")
		fs.StringSliceVar(&f.searchDomains, "search-domains", nil, "`DOMAINS` in which to look up short names, comma separated")
		fs.StringSliceVar(&f.timeServers, "ntp-servers", nil, "`HOSTS` from which VMs take the time, comma separated")
	})
}

// fill sets the fields whose flags are given. An empty value removes a setting.
func (f *dnsFlags) fill(c *cobra.Command, u *types.EgressUpdate) (err error) {
	if c.Flags().Changed("search-domains") {
		u.SearchDomains = new(append([]string{}, f.searchDomains...))
	}
	if c.Flags().Changed("ntp-servers") {
		u.NTPServers = new(append([]string{}, f.timeServers...))
	}
	if u.DNSZones, err = parseAddressTable(c, "dns-zone", f.zones); err != nil {
		return err
	}
	u.DNSHosts, err = parseAddressTable(c, "dns-host", f.hosts)
	return err
}

// parseAddressTable reads the values NAME=ADDRESS,ADDRESS of a flag. It returns nil if the flag is not given.
func parseAddressTable(c *cobra.Command, flag string, values []string) (*map[string][]string, error) {
	if !c.Flags().Changed(flag) {
		return nil, nil
	}
	table := map[string][]string{}
	for _, value := range values {
		switch name, addresses, found := strings.Cut(value, "="); {
		case found:
			table[name] = append(table[name], input.List(addresses)...)
		case value != "":
			return nil, kit.Usagef("--%s must be NAME=ADDRESS, such as corp.example=10.0.0.2", flag)
		}
	}
	return &table, nil
}

// CompanyColumns show the DNS, the time servers and the passwords of the deployment or a cluster.
func CompanyColumns[T any](egress func(T) types.Egress, passwordsFor func(T) []string) []kit.Column[T] {
	return []kit.Column[T]{
		{"DNS zones", func(v T) string { return addressTableText(egress(v).DNSZones) }},
		{"DNS hosts", func(v T) string { return addressTableText(egress(v).DNSHosts) }},
		{"Search domains", func(v T) string { return strings.Join(egress(v).SearchDomains, ",") }},
		{"NTP servers", func(v T) string { return strings.Join(egress(v).NTPServers, ",") }},
		{"Passwords for", func(v T) string { return strings.Join(passwordsFor(v), "\n") }},
	}
}

func addressTableText(table map[string][]string) string {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(table)) {
		lines = append(lines, name+": "+strings.Join(table[name], ", "))
	}
	return strings.Join(lines, "\n")
}
