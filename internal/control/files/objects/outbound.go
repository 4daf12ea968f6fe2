package objects

import (
	"maps"

	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// egressUpdate returns the request that replaces all settings. JSON would turn a nil list or map into null,
// which leaves a setting unchanged.
func egressUpdate(e *model.Egress) model.EgressUpdate {
	if e == nil {
		return model.EgressUpdate{}
	}
	return model.EgressUpdate{
		TrustBundle: &e.TrustBundle, Proxy: &e.Proxy, RegistryMirrors: new(append([]model.RegistryMirror{}, e.RegistryMirrors...)),
		DNSZones: new(maps.Collect(maps.All(e.DNSZones))), DNSHosts: new(maps.Collect(maps.All(e.DNSHosts))),
		SearchDomains: new(append([]string{}, e.SearchDomains...)), NTPServers: new(append([]string{}, e.NTPServers...)),
	}
}

func describePasswords(owner manifest.Key, names []string) (passwords map[string]manifest.Secret) {
	for _, name := range names {
		put(&passwords, name, manifest.Placeholder(owner, name))
	}
	return passwords
}

// alignPasswords lets the passwords of the deployment or a cluster be compared.
func alignPasswords(v View, owner model.Entity, want, have map[string]manifest.Secret) error {
	if len(want) == 0 {
		return nil
	}
	accounts, err := deployment.Accounts(v.Store, owner.ID)
	for _, a := range accounts {
		if secret, described := have[a.String()]; described {
			v.reveal(&secret, a.Password, owner)
			have[a.String()] = secret
		}
	}
	return err
}

// passwordChanges returns the passwords that differ, with an empty one for each that the document does not have.
func passwordChanges(want map[string]manifest.Secret, changed manifest.Differences) (passwords map[string]string) {
	for _, d := range changed.In("passwords") {
		put(&passwords, d.Path[1], want[d.Path[1]].Value)
	}
	return passwords
}
