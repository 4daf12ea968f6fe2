package api

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/webhook"
)

// omitted replaces a value that could be a secret.
const omitted = "(omitted)"

// detailOf returns the parts of a body that matter for security, or nil. They never include a
// secret, even if the body is invalid: refused requests are audited too.
func detailOf(body any) any {
	switch b := body.(type) {
	case model.TenantCreateSpec, model.ProjectCreateSpec, model.DiskAssignOperation, model.ClusterRecoverOperation, model.AddressLimitSpec,
		model.ResourceTicketCreateSpec, model.LimitsSpec, map[string]model.QuotaStatus, model.ClusterActionSpec, model.ClusterLoginSpec,
		model.ClusterRestoreOperation, model.DeletedRestoreSpec:
		return body
	case model.ClusterImportSpec:
		if checked, err := b.Checked(); err == nil {
			return map[string]any{"host": checked.Server.Host, "fileId": b.FileID, "follow": b.Follow, "check": b.Check}
		}
	case model.UserUpdateSpec:
		return map[string]any{"disabled": b.Disabled, "passwordChanged": b.Password != ""}
	case model.HostCreateSpec:
		return map[string]any{"address": redactHost(b.Address), "tenantId": b.TenantID}
	case model.HostUpdateSpec:
		return struct {
			TenantID           *string  `json:"tenantId,omitempty"`
			Fingerprint        string   `json:"fingerprint,omitempty"`
			CredentialsChanged bool     `json:"credentialsChanged,omitempty"`
			MetadataKeys       []string `json:"metadataKeys,omitempty"`
			CPUOvercommit      *float64 `json:"cpuOvercommit,omitempty"`
		}{b.TenantID, b.Fingerprint, b.Username != "" || b.Password != "", slices.Sorted(maps.Keys(b.Metadata)), b.CPUOvercommit}
	case model.DeploymentUpdateSpec:
		return model.DeploymentUpdateSpec{
			PrometheusURL: ifSet(b.PrometheusURL, redactURL), Egress: redactEgress(b.Egress), SeparateTenants: b.SeparateTenants,
			CreatorOwns: b.CreatorOwns, AddressLimit: b.AddressLimit, Passwords: redactPasswords(b.Passwords),
			WebhookProxyHosts: ifSet(b.WebhookProxyHosts, func(all []string) []string { names, _ := webhook.CheckProxyHosts(all); return names }),
			CPUOvercommit:     b.CPUOvercommit, WebhookNetworks: ifSet(b.WebhookNetworks, redactHosts),
			UndoDays: b.UndoDays, UndoLimitGB: b.UndoLimitGB,
		}
	case model.WebhookCreateSpec:
		detail := map[string]any{"host": omitted, "signed": b.Secret != ""}
		if u, err := webhook.CheckSpec(b); err == nil {
			detail["host"] = u.Host
		}
		return detail
	case model.BackupStorageSpec:
		detail := map[string]any{"url": omitted, "credentialsChanged": b.SecretKey != "", "limitGb": b.LimitGB}
		if checked, err := b.Checked(); err == nil {
			detail["url"] = checked.URL
		}
		return detail
	case model.ClusterUpdateSpec:
		b.Egress = redactEgress(b.Egress) // accepted settings are no secrets: everyone who can view the cluster sees them
		b.Passwords = redactPasswords(b.Passwords)
		return b
	case model.AddOnChange:
		return model.AddOnChange{Enable: b.Enable, Disable: b.Disable, Values: redactValues(b.Values)}
	case model.WarmPoolCreateSpec:
		return detailOf(b.ClusterCreateSpec)
	case model.ClusterCreateSpec:
		e := b.Egress
		if b.BackupID == "" && e.IsZero() && b.AddOns == nil && len(b.AddOnValues)+len(b.Passwords) == 0 {
			return nil
		}
		e = model.Egress{
			TrustBundle: bundleDigest(e.TrustBundle), Proxy: redactProxy(e.Proxy), RegistryMirrors: redactMirrors(e.RegistryMirrors),
			DNSZones: redactTable(e.DNSZones), DNSHosts: redactTable(e.DNSHosts), SearchDomains: redactHosts(e.SearchDomains), NTPServers: redactHosts(e.NTPServers),
		}
		return struct {
			BackupID    string            `json:"backupId,omitempty"`
			RestoreTime string            `json:"restoreTime,omitempty"`
			Egress      model.Egress      `json:"egress,omitzero"`
			Passwords   map[string]string `json:"passwords,omitempty"`
			AddOns      []string          `json:"addOns,omitzero"`
			AddOnValues model.AddOnValues `json:"addOnValues,omitempty"`
		}{b.BackupID, b.RestoreTime, e, redactPasswords(b.Passwords), b.AddOns, redactValues(b.AddOnValues)}
	}
	return nil
}

// withoutSettingValues is for a refused update, whose settings may be anything, such as a password.
func withoutSettingValues(u model.ClusterUpdateSpec) model.ClusterUpdateSpec {
	onlyNames := func(settings map[string]string) map[string]string {
		out := map[string]string{}
		for name := range settings {
			out[name] = omitted
		}
		return out
	}

	u.Settings, u.Pools = onlyNames(u.Settings), maps.Clone(u.Pools)
	for name, pool := range u.Pools {
		pool.Settings = onlyNames(pool.Settings)
		u.Pools[name] = pool
	}
	return u
}

func redactEgress(e model.EgressUpdate) model.EgressUpdate {
	return model.EgressUpdate{
		TrustBundle: ifSet(e.TrustBundle, bundleDigest), Proxy: ifSet(e.Proxy, redactProxy), RegistryMirrors: ifSet(e.RegistryMirrors, redactMirrors),
		DNSZones: ifSet(e.DNSZones, redactTable), DNSHosts: ifSet(e.DNSHosts, redactTable),
		SearchDomains: ifSet(e.SearchDomains, redactHosts), NTPServers: ifSet(e.NTPServers, redactHosts),
	}
}

// redactPasswords keeps the valid names, and whether each password is set or removed.
func redactPasswords(passwords map[string]string) map[string]string {
	out := map[string]string{}
	for name, password := range passwords {
		if password != "" {
			password = omitted
		}
		if a, err := model.ParseAccount(name); err == nil {
			out[a.String()] = password
		}
	}
	return out
}

func redactTable(table map[string][]string) map[string][]string {
	out := map[string][]string{}
	for name, addresses := range table {
		out[redactHost(name)] = redactHosts(addresses)
	}
	return out
}

func redactHosts(all []string) []string { return mapped(all, redactHost) }

// bundleDigest stands in for a trust bundle, which is long and may contain a key by mistake.
func bundleDigest(bundle string) string {
	if bundle == "" {
		return ""
	}
	return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(bundle)))
}

func redactProxy(p model.Proxy) model.Proxy {
	return model.Proxy{HTTPProxy: redactURL(p.HTTPProxy), HTTPSProxy: redactURL(p.HTTPSProxy), NoProxy: mapped(p.NoProxy, redactHost)}
}

func redactMirrors(mirrors []model.RegistryMirror) []model.RegistryMirror {
	return mapped(mirrors, func(m model.RegistryMirror) model.RegistryMirror {
		return model.RegistryMirror{Registry: redactHost(m.Registry), Endpoints: mapped(m.Endpoints, redactURL)}
	})
}

// redactHost omits an address with a user, a query or a fragment. It keeps no part of it,
// because a password can contain any of the separators.
func redactHost(s string) string {
	if strings.ContainsAny(s, "@?#") {
		return omitted
	}
	return s
}

func redactURL(s string) string {
	if u, err := url.Parse(s); s != "" && (err != nil || u.Host == "") {
		return omitted
	}
	return redactHost(s)
}

// redactValues keeps the names of add-ons' values, and those values that are booleans or small numbers.
func redactValues(all model.AddOnValues) model.AddOnValues {
	out := model.AddOnValues{}
	for addOn, values := range all {
		out[addOn] = map[string]string{}
		for name, v := range values {
			if _, err := strconv.ParseInt(v, 10, 16); err != nil && v != "" && v != "true" && v != "false" {
				v = omitted
			}
			out[addOn][name] = v
		}
	}
	return out
}

// ifSet applies f to an optional value.
func ifSet[T any](v *T, f func(T) T) *T {
	if v == nil {
		return nil
	}
	return new(f(*v))
}

// mapped returns a copy of a list with f applied to each element.
func mapped[T any](list []T, f func(T) T) []T {
	out := slices.Clone(list)
	for i, v := range out {
		out[i] = f(v)
	}
	return out
}
