package clustercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

// DefaultClusterType is the type that commands have always assumed without --type.
const DefaultClusterType = string(types.Kubernetes)

// TypeMeant is nouns.TypeAmong for the types that the server has an image of, whether or not they are enabled.
func TypeMeant(ctx context.Context, api *client.Client, name string) string {
	info, err := api.System.Version(ctx)
	if err != nil { // the request that needs the type will say what is wrong
		return nouns.TypeAmong(nil, name)
	}
	return nouns.TypeAmong(info.ClusterTypes, name)
}

func typeNames(all []types.ClusterKind) string {
	return kit.Joined(all, ", ", func(k types.ClusterKind) string { return string(k.Type) })
}

// KindOf describes the type of a cluster as its own image defines it.
func KindOf(ctx context.Context, api *client.Client, c *types.Cluster) (*types.ClusterKind, error) {
	k, err := api.ClusterKind(ctx, c.ID)
	if !nouns.IsNotFound(err) {
		return k, err
	}
	// The clusters of earlier servers serve either Docker's API over tcp://, or Kubernetes' API.
	k = AssumedKind(string(c.Type))
	if !strings.HasPrefix(c.Endpoint, "tcp://") {
		k.Features = []types.KindFeature{types.FeatureKubeconfig}
	}
	return k, nil
}

// AssumedKind stands in for a type that the server does not describe.
func AssumedKind(clusterType string) *types.ClusterKind {
	return &types.ClusterKind{Type: types.ClusterType(clusterType), Title: clusterType, Roles: []types.NodeRole{
		{Name: "master", Group: types.GroupControlPlane, DefaultCount: 1},
		{Name: types.ServiceGroup, Group: types.GroupService},
		{Name: "worker", Group: types.GroupWorkers, DefaultCount: 1},
	}}
}

// warnUntested prints what the authors of a type could not test in the roles that a cluster has.
func warnUntested(s *kit.Session, k *types.ClusterKind, c *types.Cluster) {
	for _, role := range k.Roles {
		if nouns.RoleCount(k, c, role) > 0 {
			warnOfRole(s, role)
		}
	}
}

func warnOfRole(s *kit.Session, role types.NodeRole) {
	if role.Untested != "" {
		_, _ = fmt.Fprintf(s.Env.Stderr, "Warning: role %s is not fully tested: %s\n", kit.OneLine(role.Name), kit.OneLine(role.Untested))
	}
}

// checkResizedRole refuses a role that a cluster cannot have, and warns about an untested one.
func checkResizedRole(ctx context.Context, s *kit.Session, api *client.Client, c *types.Cluster, op types.ClusterResizeOperation) error {
	if op.Role == "" {
		return nil
	}
	k, err := api.ClusterKind(ctx, c.ID)
	switch {
	case nouns.IsNotFound(err):
		return kit.Usagef("%w; give the number of workers, --control-plane or --etcd", nouns.ErrNoKinds)
	case err != nil:
		return err
	case k.Role(op.Role) == nil:
		return unknownRole(k, op.Role)
	case *op.NewCount > 0:
		warnOfRole(s, *k.Role(op.Role))
	}
	return nil
}

func unknownRole(k *types.ClusterKind, name string) error {
	return kit.Usagef("type %s has no role %q; its roles are %s", k.Type, name, NodeRoleNames(*k, ", "))
}

func NodeRoleNames(k types.ClusterKind, separator string) string {
	return kit.Joined(k.Roles, separator, func(r types.NodeRole) string { return r.Name })
}

// AllowedText describes the values that a setting can have.
func AllowedText(s types.ClusterSetting) string {
	text := "text"
	switch choices := settingChoices(s); {
	case len(choices) > 0:
		text = strings.Join(choices, " or ")
	case s.Pattern != "":
		text = "text that matches " + s.Pattern
	case s.Type == "integer" && s.Maximum != nil:
		text = convert.To[model.ClusterSetting](s).Rule().Range()
	case s.Type == "integer":
		text = fmt.Sprintf("%d or more", s.Minimum)
	}
	if s.Type == "list" {
		return "list of " + text
	}
	return text
}
