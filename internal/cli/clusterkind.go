package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/base/vocabulary"
)

// defaultClusterType is the type that commands have always assumed without --type.
const defaultClusterType = string(types.Kubernetes)

// errNoKinds means that the server is of a release that does not describe its cluster types.
var errNoKinds = errors.New("the server does not describe its cluster types, which needs v0.5.0 or later")

func isNotFound(err error) bool {
	var refusal *client.ResponseError
	return errors.As(err, &refusal) && refusal.Status == http.StatusNotFound
}

// enabledKinds returns the types that users can create, or errNoKinds.
func enabledKinds(ctx context.Context, api *client.Client) ([]types.ClusterKind, error) {
	all, err := api.ClusterTypes(ctx)
	if isNotFound(err) {
		return nil, errNoKinds
	}
	return all, err
}

// kindNamed returns the description of a type, or nil. It also knows a type by its other names, such as postgres.
func kindNamed(all []types.ClusterKind, clusterType string) *types.ClusterKind {
	meant := typeAmong(mapped(all, func(k types.ClusterKind) string { return string(k.Type) }), clusterType)
	if i := slices.IndexFunc(all, func(k types.ClusterKind) bool { return string(k.Type) == meant }); i >= 0 {
		return &all[i]
	}
	return nil
}

// typeAmong returns the known type that a name means, or else the name as the server spells types.
func typeAmong(known []string, name string) string {
	if meant, found := vocabulary.Type(strings.TrimSpace(name), known); found {
		return meant
	}
	return string(types.ClusterTypeOf(name))
}

// typeMeant is typeAmong for the types that the server has an image of, whether or not they are enabled.
func typeMeant(ctx context.Context, api *client.Client, name string) string {
	info, err := api.System.Version(ctx)
	if err != nil { // the request that needs the type will say what is wrong
		return typeAmong(nil, name)
	}
	return typeAmong(info.ClusterTypes, name)
}

func typeNames(all []types.ClusterKind) string {
	return joined(all, ", ", func(k types.ClusterKind) string { return string(k.Type) })
}

// kindOf describes the type of a cluster as its own image defines it.
func kindOf(ctx context.Context, api *client.Client, c *types.Cluster) (*types.ClusterKind, error) {
	k, err := api.ClusterKind(ctx, c.ID)
	if !isNotFound(err) {
		return k, err
	}
	// The clusters of earlier servers serve either Docker's API over tcp://, or Kubernetes' API.
	k = assumedKind(string(c.Type))
	if !strings.HasPrefix(c.Endpoint, "tcp://") {
		k.Features = []types.KindFeature{types.FeatureKubeconfig}
	}
	return k, nil
}

// assumedKind stands in for a type that the server does not describe.
func assumedKind(clusterType string) *types.ClusterKind {
	return &types.ClusterKind{Type: types.ClusterType(clusterType), Title: clusterType, Roles: []types.NodeRole{
		{Name: "master", Group: types.GroupControlPlane, DefaultCount: 1},
		{Name: types.ServiceGroup, Group: types.GroupService},
		{Name: "worker", Group: types.GroupWorkers, DefaultCount: 1},
	}}
}

// roleOfPool returns the name of the role that the nodes of a pool have, or "" if there can be none.
func roleOfPool(k *types.ClusterKind, p types.Pool) string {
	if workers := k.RoleIn(types.GroupWorkers); p.Role == "" && workers != nil {
		return workers.Name
	}
	return p.Role
}

// roleCount returns how many nodes of a role a cluster should have.
func roleCount(k *types.ClusterKind, c *types.Cluster, role types.NodeRole) (count int) {
	switch role.Group {
	case types.GroupControlPlane:
		return c.ControlPlane.Count
	case types.GroupService:
		return c.Service.Count
	default:
		for _, p := range c.Pools {
			if roleOfPool(k, p) == role.Name {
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
		if count := roleCount(k, c, role); count > 0 {
			texts = append(texts, role.Name+"="+strconv.Itoa(count))
		}
	}
	return strings.Join(texts, ", ")
}

// rolesColumn returns the column for lists of clusters. It is empty for types that are not enabled.
func rolesColumn(ctx context.Context, api *client.Client) column[types.Cluster] {
	all, _ := enabledKinds(ctx, api) // the list is useful without the column
	return column[types.Cluster]{"Roles", func(c types.Cluster) string {
		if k := kindNamed(all, string(c.Type)); k != nil {
			return roleCountsText(k, &c)
		}
		return ""
	}}
}

// warnUntested prints what the authors of a type could not test in the roles that a cluster has.
func (s *session) warnUntested(k *types.ClusterKind, c *types.Cluster) {
	for _, role := range k.Roles {
		if roleCount(k, c, role) > 0 {
			s.warnOfRole(role)
		}
	}
}

func (s *session) warnOfRole(role types.NodeRole) {
	if role.Untested != "" {
		fmt.Fprintf(s.env.Stderr, "Warning: role %s is not fully tested: %s\n", oneLine(role.Name), oneLine(role.Untested))
	}
}

// checkResizedRole refuses a role that a cluster cannot have, and warns about an untested one.
func (s *session) checkResizedRole(ctx context.Context, api *client.Client, c *types.Cluster, op types.ClusterResizeOperation) error {
	if op.Role == "" {
		return nil
	}
	k, err := api.ClusterKind(ctx, c.ID)
	switch {
	case isNotFound(err):
		return usagef("%w; give the number of workers, --control-plane or --etcd", errNoKinds)
	case err != nil:
		return err
	case k.Role(op.Role) == nil:
		return unknownRole(k, op.Role)
	case *op.NewCount > 0:
		s.warnOfRole(*k.Role(op.Role))
	}
	return nil
}

func unknownRole(k *types.ClusterKind, name string) error {
	return usagef("type %s has no role %q; its roles are %s", k.Type, name, nodeRoleNames(*k, ", "))
}

func capitalized(word string) string {
	first := min(1, len(word))
	return strings.ToUpper(word[:first]) + word[first:]
}
