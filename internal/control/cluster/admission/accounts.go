package admission

import (
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// CheckAccounts refuses the password of a registry for a cluster whose nodes could not use it.
func CheckAccounts(r store.Reader, k model.ClusterKind, cl *model.Cluster, accounts model.Accounts) error {
	if len(accounts) == 0 || k.Has(model.FeatureRegistryPasswords) {
		return nil
	}
	shared, err := deployment.Outbound(r)
	if err != nil {
		return err
	}
	unused := model.Outbound{Egress: cl.Egress.Over(shared.Egress), Accounts: accounts}.RegistryAccounts()
	if len(unused) == 0 {
		return nil
	}
	return model.Errorf(model.CodeUnsupported, "passwords: %s is not the cluster's proxy, and its nodes of type %s cannot sign in at a registry", unused[0].Host, k.Type).
		WithAction("for a proxy, give the host and port of its URL; for a registry, see /manual/operate/proxy#passwords on the server")
}

// PasswordWarnings says that nothing has tried the passwords of a new cluster. Only its nodes may connect to
// hosts that a tenant names.
func PasswordWarnings(r *Request) (warnings []model.Error) {
	for _, a := range r.Accounts.Sorted() {
		warnings = append(warnings, *model.Errorf(model.CodeStateError, "the password for %s is not checked, because the cluster has no nodes yet", a).
			WithAction("to check it, set it again once the cluster is READY"))
	}
	return warnings
}
