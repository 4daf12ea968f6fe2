package openstack

import (
	"context"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servergroups"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// serverGroups returns ours. Nova gives the list no links to further pages, so this counts them itself.
func (api nova) serverGroups(ctx context.Context) (ours []servergroups.ServerGroup, _ error) {
	for offset := 0; ; {
		page, err := all(ctx, servergroups.List(api.client, servergroups.ListOpts{Offset: offset}), servergroups.ExtractServerGroups)
		if offset += len(page); err != nil || len(page) == 0 {
			return ours, err
		}
		ours = append(ours, slices.DeleteFunc(page, func(g servergroups.ServerGroup) bool { return !isGroupName(g.Name) })...)
	}
}

// groupSuffix tells our server groups from an operator's whose names start like ours.
const groupSuffix = ".nodes"

func isGroupName(name string) bool {
	return strings.HasPrefix(name, prefix) && strings.HasSuffix(name, groupSuffix)
}

// serverGroup returns the ID of the group that keeps a VM apart from its peers. The caller holds its lock.
func (api nova) serverGroup(ctx context.Context, spec hypervisor.VMSpec) (string, error) {
	wanted := servergroups.CreateOpts{Name: prefix + spec.Apart + groupSuffix, Policy: "soft-anti-affinity"}
	if spec.StrictlyApart {
		wanted.Policy = "anti-affinity"
	}
	existing, err := api.serverGroups(ctx)
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(existing, func(g servergroups.ServerGroup) bool { return g.Name == wanted.Name }); i >= 0 {
		return existing[i].ID, nil
	}
	created, err := servergroups.Create(ctx, api.client, wanted).Extract()
	if err != nil {
		return "", err
	}
	return created.ID, nil
}

// pruneServerGroups deletes our empty groups, of which a project can have only ten by default.
func (api nova) pruneServerGroups(ctx context.Context) error {
	existing, err := api.serverGroups(ctx)
	for _, g := range existing {
		if len(g.Members) > 0 {
			continue
		}
		err := api.locks.Do(ctx, strings.TrimSuffix(g.Name, groupSuffix), func() error {
			now, err := servergroups.Get(ctx, api.client, g.ID).Extract()
			if err != nil || len(now.Members) > 0 {
				return err
			}
			return servergroups.Delete(ctx, api.client, g.ID).ExtractErr()
		})
		if ignoreGone(err) != nil {
			return err
		}
	}
	return err
}
