package deployment

import (
	"reflect"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// accountsPrefix and the id of the deployment or a cluster name the secret with its passwords, by USER@HOST.
// They are apart from their owner, so that no answer can have them.
const accountsPrefix = "outbound-"

// Accounts returns the accounts of the deployment or a cluster at registries and proxies.
func Accounts(r store.Reader, ownerID string) (model.Accounts, error) {
	secret, err := store.Secrets.Get(r, accountsPrefix+ownerID)
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	all := model.Accounts{}
	for name, password := range secret.Values {
		a, err := model.ParseAccount(name)
		if err != nil {
			return nil, err
		}
		a.Password = string(password)
		all[a.Host] = a
	}
	return all, nil
}

// PutAccounts replaces the accounts of the deployment or a cluster.
func PutAccounts(tx *store.Tx, ownerID string, all model.Accounts) error {
	secret := &model.Secret{ID: accountsPrefix + ownerID, Values: map[string][]byte{}}
	if len(all) == 0 {
		return store.IgnoreNotFound(store.Secrets.Delete(tx, secret.ID))
	}
	for _, a := range all {
		secret.Values[a.String()] = []byte(a.Password)
	}
	return store.Secrets.Put(tx, secret)
}

// Outbound returns the outbound access that all clusters share.
func Outbound(r store.Reader) (model.Outbound, error) {
	d, err := store.Deployments.Get(r, ID)
	if err != nil {
		return model.Outbound{}, store.IgnoreNotFound(err)
	}
	accounts, err := Accounts(r, ID)
	return model.Outbound{Egress: d.Egress, Accounts: accounts}, err
}

// OutboundOf returns the outbound access of a cluster's nodes.
func OutboundOf(r store.Reader, cl *model.Cluster) (model.Outbound, error) {
	shared, err := Outbound(r)
	if err != nil {
		return shared, err
	}
	accounts, err := Accounts(r, cl.ID)
	return model.Outbound{Egress: cl.Egress, Accounts: accounts}.Over(shared), err
}

// OutboundPasswords returns the passwords of the deployment and of a cluster, for masking.
func OutboundPasswords(r store.Reader, clusterID string) (all []string, _ error) {
	for _, owner := range []string{ID, clusterID} {
		accounts, err := Accounts(r, owner)
		if err != nil {
			return nil, err
		}
		all = append(all, accounts.Secrets()...)
	}
	return all, nil
}

// WakeClustersOnOutbound wakes a reconciler for each cluster whose OutboundOf changes while its own record does not.
func WakeClustersOnOutbound(w *reconcile.Waker) {
	wakeAll := func() { reconcile.WakeAll(w, store.Clusters, func(c *model.Cluster) string { return c.ID }) }
	reconcile.Follow(w, store.Deployments, func(e store.Event[model.Deployment]) {
		if e.New != nil && (e.Old == nil || !reflect.DeepEqual(e.Old.Egress, e.New.Egress)) {
			wakeAll()
		}
	})
	reconcile.Follow(w, store.Secrets, func(e store.Event[model.Secret]) {
		switch owner, found := strings.CutPrefix(e.ID, accountsPrefix); {
		case !found:
		case owner == ID:
			wakeAll()
		default:
			w.Wake(owner)
		}
	})
}

// UpdatedOutbound applies a request to the own settings of the deployment or a cluster. set has the accounts
// that get a password.
func UpdatedOutbound(r store.Reader, ownerID string, e model.Egress, u model.EgressUpdate, passwords map[string]string) (o model.Outbound, set model.Accounts, err error) {
	if o.Egress, err = u.Of(e); err != nil {
		return o, nil, err
	}
	if o.Accounts, err = Accounts(r, ownerID); err != nil {
		return o, nil, err
	}
	o.Accounts, set, err = o.Accounts.With(passwords)
	return o, set, err
}
