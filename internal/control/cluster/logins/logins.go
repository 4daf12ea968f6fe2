// Package logins gives applications lasting access to clusters. A cluster lists its logins, their
// passwords are sealed with its secrets, and the kind writes both into the files of the nodes.
package logins

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	opCreate   = "CREATE_CLUSTER_LOGIN"
	opDelete   = "DELETE_CLUSTER_LOGIN"
	stepUpdate = "UPDATE_LOGINS"

	maxLogins = 100
	// caSecret names the CA that every cluster has.
	caSecret = "ca"
)

// Service creates and deletes logins.
type Service struct {
	*clusters.Core
	tasks.Writer
}

// CreateLogin adds a login to a cluster, and returns it with its password.
func (s *Service) CreateLogin(ctx context.Context, clusterID string, spec model.ClusterLoginSpec) (*model.IssuedLogin, *model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, nil, err
	}
	addEnvironment, err := s.equipper(clusterID)
	if err != nil {
		return nil, nil, err
	}
	task := s.newTask(opCreate, clusterID, spec.Name)
	issued := &model.IssuedLogin{Password: rand.Text(), TaskID: task.ID, ClusterLogin: model.ClusterLogin{
		Name: spec.Name, User: newUser(spec.Name),
		CreatedTime: s.Now(), Creator: tasks.UserOf(ctx),
	}}
	err = s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		k, err := s.KindOf(cl)
		if err != nil {
			return err
		}
		described := kind.Describe(k)
		if issued.Role, err = chooseRole(described, cl, spec.Role); err != nil {
			return err
		}
		if err := checkRoom(cl, spec.Name); err != nil {
			return err
		}
		secrets, err := clusters.Secrets.Get(tx, clusterID)
		if err != nil {
			return err
		}
		if secrets.Passwords == nil {
			secrets.Passwords = map[string]string{}
		}
		secrets.Passwords[issued.User] = issued.Password
		if err := clusters.Secrets.Put(tx, secrets); err != nil {
			return err
		}
		issued.Endpoint, issued.ReadEndpoint = cl.Endpoint, cl.ExtendedProperties[model.PropertyReadEndpoint]
		issued.URL, issued.ReadURL = urlOf(issued, issued.Endpoint, described), urlOf(issued, issued.ReadEndpoint, described)
		issued.Advice = described.LoginAdvice
		issued.CA = string(kind.Keyring{States: cl.Keys, Stored: secrets.Secrets}.Bundle(caSecret))
		if err := addEnvironment(issued); err != nil {
			return err
		}
		cl.Logins = append(slices.Clip(cl.Logins), issued.ClusterLogin)
		return tasks.PutWithCluster(tx, task, cl)
	})
	if err != nil {
		return nil, nil, err
	}
	return issued, task, nil
}

// equipper returns a function that adds the files and variables of the cluster's type to a login. It does all its reading
// now, so that the function can run in a transaction.
func (s *Service) equipper(clusterID string) (func(*model.IssuedLogin) error, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}

	k, err := s.KindOf(cl)
	if err != nil {
		return nil, err
	}

	connector, ok := k.(kind.LoginConnector)
	if !ok || !connector.HasLoginEnvironment() {
		return func(*model.IssuedLogin) error { return nil }, nil
	}
	if cl.Endpoint == "" {
		return nil, model.Errorf(model.CodeStateError, "cluster %s is not up yet", cl.Name).WithAction("%s", tasks.UntilReady(cl))
	}

	view, err := s.View(cl)
	return func(login *model.IssuedLogin) error {
		env, err := connector.LoginEnvironment(view, *login)
		login.Environment = &env
		login.URL, login.ReadURL = "", "" // no client takes them
		return err
	}, err
}

// newUser returns a name that needs no quotes. Its prefix avoids those that software reserves, such as "pg_".
func newUser(login string) string {
	return strings.ToLower("app_" + strings.ReplaceAll(login, "-", "_") + "_" + rand.Text()[:8])
}

func (s *Service) newTask(operation, clusterID, login string) *model.Task {
	task := s.NewTask(operation, model.Entity{ID: clusterID, Kind: "cluster"}, stepUpdate)
	task.Steps[0].Options = map[string]string{model.OptionChange: "login " + login}
	return task
}

// urlOf puts a login into the URL of an endpoint. It returns "" if the cluster has no such endpoint.
func urlOf(login *model.IssuedLogin, endpoint string, k model.ClusterKind) string {
	scheme, address, found := strings.Cut(endpoint, "://")
	if !found {
		return ""
	}
	return scheme + "://" + url.UserPassword(login.User, login.Password).String() + "@" + address + k.LoginPath
}

func chooseRole(k model.ClusterKind, cl *model.Cluster, given string) (string, error) {
	var names []string
	for _, r := range k.LoginRoles {
		names = append(names, r.Name)
	}
	if len(names) == 0 {
		return "", model.Errorf(model.CodeUnsupported, "the image of cluster %s has no logins for applications", cl.Name).
			WithAction("use a service account; or upgrade the cluster, if 'pleiad kind show %s' lists login roles", cl.Type)
	}
	role, err := input.Keyword(cmp.Or(given, names[0]), names...)
	if err != nil {
		return "", model.Errorf(model.CodeInvalidEntity, "role: %v", err).WithAction("see 'pleiad kind show %s'", cl.Type)
	}
	return role, nil
}

func checkRoom(cl *model.Cluster, name string) error {
	switch {
	case indexOf(cl, name) >= 0:
		return model.Errorf(model.CodeNameTaken, "cluster %s already has a login named %s", cl.Name, name).WithAction("choose another name, or delete that login")
	case len(cl.Logins) >= maxLogins:
		return model.Errorf(model.CodeInvalidEntity, "cluster %s already has the maximum of %d logins", cl.Name, maxLogins).WithAction("delete one first")
	}
	return tasks.CheckWorked(cl, opCreate)
}

func indexOf(cl *model.Cluster, name string) int {
	return slices.IndexFunc(cl.Logins, func(l model.ClusterLogin) bool { return strings.EqualFold(l.Name, name) || l.User == name })
}

// DeleteLogin revokes a login, whatever else the cluster is doing. name may also be the login's user.
func (s *Service) DeleteLogin(ctx context.Context, clusterID, name string) (*model.Task, error) {
	task := s.newTask(opDelete, clusterID, name)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		i := indexOf(cl, name)
		if i < 0 {
			return model.Errorf(model.CodeLoginNotFound, "cluster %s has no login %q", cl.Name, model.Clip(name)).
				WithAction("see 'pleiad cluster login list %s'", cl.Name)
		}
		secrets, err := clusters.Secrets.Get(tx, clusterID)
		if err != nil {
			return err
		}
		delete(secrets.Passwords, cl.Logins[i].User)
		if err := clusters.Secrets.Put(tx, secrets); err != nil {
			return err
		}
		cl.Logins = slices.Concat(cl.Logins[:i], cl.Logins[i+1:])
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// Follower returns the reconciler that ends the task of a login once the nodes know of the change.
func Follower(core *clusters.Core) sidetask.Follower {
	return sidetask.Follower{
		Base: core.Base, Clusters: core, Step: stepUpdate, Limit: 2 * time.Minute,
		Check: sidetask.AskOperator(func(operator kind.Operator, v kind.View) (kind.Progress, error) {
			return operator.LoginProgress(v), nil
		}),
	}
}
