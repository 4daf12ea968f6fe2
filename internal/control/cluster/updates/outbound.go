package updates

import (
	"context"
	"net"
	"slices"

	"github.com/pleiad/pleiad/internal/auth/passwordcheck"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Dial connects to an address from a node of a cluster. The server itself must not connect to a host that a
// tenant names.
type Dial func(ctx context.Context, clusterID, address string) (net.Conn, error)

func (c *change) setOutbound(r store.Reader, spec model.ClusterUpdateSpec) error {
	own, set, err := deployment.UpdatedOutbound(r, c.before.ID, c.before.Egress, spec.Egress, spec.Passwords)
	if err != nil {
		return err
	}
	c.after.Egress, c.after.PasswordsFor = own.Egress, own.Accounts.Names()
	c.accounts, c.newAccounts = own.Accounts, set
	return admission.CheckAccounts(r, c.kind, c.after, set)
}

// checkPasswords tries the new passwords with the settings that the nodes will have.
func (u Updater) checkPasswords(ctx context.Context, c *change) (warnings []model.Error, _ error) {
	if u.Dial == nil || len(c.newAccounts) == 0 {
		return nil, nil
	}
	shared, err := deployment.Outbound(u.Store)
	if err != nil {
		return nil, err
	}
	cl := c.after
	own, err := subnets.CIDRs(u.Store, append(cl.PoolSubnetIDs(), cl.SubnetID))
	if err != nil {
		return nil, err
	}
	merged := model.Outbound{Egress: cl.Egress, Accounts: c.accounts}.Over(shared)
	merged.Proxy.NoProxy = slices.Concat(merged.Proxy.NoProxy, own, []string{cl.PodCIDR, cl.ServiceCIDR})
	dial := func(ctx context.Context, address string) (net.Conn, error) { return u.Dial(ctx, cl.ID, address) }
	return passwordcheck.Try(ctx, dial, merged, c.newAccounts)
}
