package clusters

import (
	"crypto/subtle"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// AuthenticateAddOn returns the cluster whose add-on with the given name has this token.
func (c *Core) AuthenticateAddOn(name, token string) (*model.Cluster, error) {
	if t, ok := addon.ParseToken(token); ok && t.AddOn == name {
		s, err := Secrets.Get(c.Store, t.ClusterID)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if err == nil && subtle.ConstantTimeCompare([]byte(s.Secrets[addon.TokenSecret(name)].Token), []byte(t.Secret)) == 1 {
			return store.Clusters.Get(c.Store, t.ClusterID)
		}
	}
	return nil, model.Errorf(model.CodeInvalidAuthToken, "the token does not belong to the add-on %s of any cluster", name)
}

// addOnInputs returns the inputs of those add-ons of a cluster that have one.
func (c *Core) addOnInputs(cl *model.Cluster, k kind.Kind) (inputs map[string]kind.AddOnInput, err error) {
	inputs = map[string]kind.AddOnInput{}
	for _, a := range cl.AddOns {
		if supply := c.AddOnInputs[a.Name]; supply != nil && !a.Removing {
			if inputs[a.Name], err = supply(cl); err != nil {
				return nil, err
			}
		}
	}
	if supply := c.AddOnInputs[addon.Monitoring]; supply != nil && kind.Describe(k).Has(model.FeatureMetrics) {
		inputs[addon.Monitoring], err = supply(cl)
	}
	return inputs, err
}
