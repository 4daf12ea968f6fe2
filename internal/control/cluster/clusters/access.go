package clusters

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// IssueCredential issues a user's credential for a cluster. It stores nothing and does not contact
// the cluster.
func (s *Service) IssueCredential(_ context.Context, clusterID string, user model.ClusterUser) (c model.ClusterCredential, err error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return c, err
	}
	if cl.Warm {
		return c, model.Errorf(model.CodeStateError, "cluster %s is in a warm pool, and only its future tenant gets credentials", cl.Name).
			WithAction("claim it with 'pleiad cluster create'")
	}
	if cl.Endpoint == "" {
		return c, model.Errorf(model.CodeStateError, "the API of cluster %s is not up yet", cl.Name).
			WithAction("%s", tasks.UntilReady(cl))
	}
	view, err := s.View(cl)
	if err != nil {
		return c, err
	}
	k, err := s.KindOf(cl)
	if err != nil {
		return c, err
	}
	access, err := k.Access(view, user)
	if err != nil {
		return c, err
	}
	if user.BreakGlass != nil {
		access.Lifetime = cmp.Or(time.Duration(user.BreakGlass.TTLSeconds)*time.Second, time.Hour)
	}
	if c, err = pki.IssueToUser(view, access, user); err != nil {
		return c, fmt.Errorf("issue a credential for cluster %s: %w", cl.Name, err)
	}
	c.Subject = user.Subject
	if connector, ok := k.(kind.Connector); ok {
		env, err := connector.Environment(view, user, c)
		if err != nil {
			return model.ClusterCredential{}, fmt.Errorf("set up the client of cluster %s: %w", cl.Name, err)
		}
		c.Environment = &env
	}
	return c, nil
}
