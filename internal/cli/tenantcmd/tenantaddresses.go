package tenantcmd

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

var addressColumns = []kit.Column[types.AddressUse]{
	{"Subnet", func(u types.AddressUse) string { return u.SubnetName }},
	{"Used", func(u types.AddressUse) string { return strconv.Itoa(u.Used) }},
	{"Limit", func(u types.AddressUse) string {
		if u.Limit == nil {
			return types.NoAddressLimit
		}
		return strconv.Itoa(*u.Limit)
	}},
}

func tenantAddresses(s *kit.Session) *cobra.Command {
	return kit.Tenants.ObjectCommand(s, "addresses", "Show how many addresses a tenant holds in each subnet", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := kit.Tenants.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		uses, err := api.Tenants.Addresses(ctx, found.ID)
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, addressColumns, uses, nil)
	})
}

func tenantSetAddressLimit(s *kit.Session) *cobra.Command {
	c := kit.Tenants.ObjectCommand(s, "set-address-limit", "Set how many addresses a tenant may hold in each shared subnet", func(ctx context.Context, api *client.Client, args []string) error {
		return kit.Tenants.Change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return api.Tenants.SetAddressLimit(ctx, id, types.AddressLimitSpec{Limit: args[1]})
		})
	})
	c.Use, c.Args = "set-address-limit ID|NAME LIMIT", kit.Args(2, 2)
	c.Long = fmt.Sprintf(`Limit a tenant's addresses in each shared subnet. LIMIT is a percentage of the subnet's
range, a number of addresses, or none. A percentage always allows %d addresses. A tenant that
has more than its limit keeps them.`, quota.LeastShare)
	c.Example += " 25%"
	return c
}
