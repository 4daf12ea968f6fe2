package nouns

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/base/vocabulary"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// ErrNoKinds means that the server is of a release that does not describe its cluster types.
var ErrNoKinds = errors.New("the server does not describe its cluster types, which needs v0.5.0 or later")

func IsNotFound(err error) bool {
	var refusal *client.ResponseError
	return errors.As(err, &refusal) && refusal.Status == http.StatusNotFound
}

// EnabledKinds returns the types that users can create, or ErrNoKinds.
func EnabledKinds(ctx context.Context, api *client.Client) ([]types.ClusterKind, error) {
	all, err := api.ClusterTypes(ctx)
	if IsNotFound(err) {
		return nil, ErrNoKinds
	}
	return all, err
}

// KindNamed returns the description of a type, or nil. It also knows a type by its other names, such as postgres.
func KindNamed(all []types.ClusterKind, clusterType string) *types.ClusterKind {
	meant := TypeAmong(kit.Mapped(all, func(k types.ClusterKind) string { return string(k.Type) }), clusterType)
	if i := slices.IndexFunc(all, func(k types.ClusterKind) bool { return string(k.Type) == meant }); i >= 0 {
		return &all[i]
	}
	return nil
}

// TypeAmong returns the known type that a name means, or else the name as the server spells types.
func TypeAmong(known []string, name string) string {
	if meant, found := vocabulary.Type(strings.TrimSpace(name), known); found {
		return meant
	}
	return string(types.ClusterTypeOf(name))
}

// RoleOfPool returns the name of the role that the nodes of a pool have, or "" if there can be none.
func RoleOfPool(k *types.ClusterKind, p types.Pool) string {
	if workers := k.RoleIn(types.GroupWorkers); p.Role == "" && workers != nil {
		return workers.Name
	}
	return p.Role
}

// RoleCount returns how many nodes of a role a cluster should have.
func RoleCount(k *types.ClusterKind, c *types.Cluster, role types.NodeRole) (count int) {
	switch role.Group {
	case types.GroupControlPlane:
		return c.ControlPlane.Count
	case types.GroupService:
		return c.Service.Count
	default:
		for _, p := range c.Pools {
			if RoleOfPool(k, p) == role.Name {
				count += p.Count
			}
		}
		return count
	}
}

// roleCountsText lists the roles that have nodes, in the form of --role.
func roleCountsText(k *types.ClusterKind, c *types.Cluster) string {
	var texts []string
	for _, role := range k.Roles {
		if count := RoleCount(k, c, role); count > 0 {
			texts = append(texts, role.Name+"="+strconv.Itoa(count))
		}
	}
	return strings.Join(texts, ", ")
}

// rolesColumn returns the column for lists of clusters. It is empty for types that are not enabled.
func rolesColumn(ctx context.Context, api *client.Client) kit.Column[types.Cluster] {
	all, _ := EnabledKinds(ctx, api) // the list is useful without the column
	return kit.Column[types.Cluster]{"Roles", func(c types.Cluster) string {
		if k := KindNamed(all, string(c.Type)); k != nil {
			return roleCountsText(k, &c)
		}
		return ""
	}}
}
