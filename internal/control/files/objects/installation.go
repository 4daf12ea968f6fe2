package objects

import (
	"cmp"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

const systemPath = "/deployments/" + deployment.ID

func init() {
	nouns[manifest.KindInstallation] = &noun[model.Deployment, *manifest.Installation]{
		kind: "deployment", path: "/deployments", stored: store.Deployments,
		id:  func(o *model.Deployment) string { return o.ID },
		key: func(View, *model.Deployment) manifest.Key { return manifest.Key{Kind: manifest.KindInstallation} },
		describe: func(_ View, dep *model.Deployment) *manifest.Installation {
			d := manifest.Carry[manifest.Installation](dep)
			d.CreatorOwns, d.SecurityGroups, d.Access = cmp.Or(dep.CreatorOwns, new(true)), dep.Auth.SecurityGroups, manifest.AccessOf(dep.RoleBindings)
			d.Passwords = describePasswords(d.Key(), dep.PasswordsFor)
			return d
		},
		align: alignInstallation,
		create: func(View, *manifest.Installation) (*Operation, error) {
			return nil, errors.New("the store has no deployment")
		},
		update: func(_ View, _ *model.Deployment, want *manifest.Installation, changed manifest.Differences) (*Operation, error) {
			spec, covered := manifest.CarryChanged[model.DeploymentUpdateSpec](want, changed)
			spec.Egress, spec.Passwords = egressUpdate(want.Egress), passwordChanges(want.Passwords, changed)
			return patch(spec).says("change the settings").removing(covered, changed.In("egress"), changed.In("passwords")), nil
		},
		remove: func(*model.Deployment, *manifest.Installation) *Operation { return nil },
	}
}

// alignInstallation leaves invalid values for the operation to refuse.
func alignInstallation(v View, _ *model.Deployment, want, have *manifest.Installation) error {
	if want.AddressLimit != nil {
		want.AddressLimit = new(plainAddressLimit(*want.AddressLimit))
	}
	if want.PrometheusURL != nil {
		want.PrometheusURL = new(strings.TrimRight(*want.PrometheusURL, "/"))
	}
	if networks, err := webhook.CheckNetworks(want.WebhookNetworks); err == nil && len(networks) > 0 {
		want.WebhookNetworks = networks
	}
	if names, err := webhook.CheckProxyHosts(want.WebhookProxyHosts); err == nil && len(names) > 0 {
		want.WebhookProxyHosts = names
	}
	return alignPasswords(v, EntityOf(manifest.KindInstallation, deployment.ID), want.Passwords, have.Passwords)
}

func init() {
	nouns[manifest.KindClusterType] = &noun[model.ClusterConfiguration, *manifest.ClusterType]{
		kind: "deployment", path: "/deployments", list: clusterTypes,
		id: func(*model.ClusterConfiguration) string { return deployment.ID },
		key: func(_ View, c *model.ClusterConfiguration) manifest.Key {
			return manifest.Key{Kind: manifest.KindClusterType, Name: manifest.TypeName(c.Type)}
		},
		describe: func(v View, c *model.ClusterConfiguration) *manifest.ClusterType {
			return &manifest.ClusterType{Named: manifest.Named{Name: manifest.TypeName(c.Type)}, Image: v.Path(manifest.KindImage, c.ImageID), Disabled: c.ImageID == ""}
		},
		create: func(v View, d *manifest.ClusterType) (*Operation, error) {
			op := configureType(v, d)
			op.Path = systemPath + op.Path
			return op, nil
		},
		update: func(v View, _ *model.ClusterConfiguration, want *manifest.ClusterType, changed manifest.Differences) (*Operation, error) {
			return configureType(v, want).removing(changed), nil
		},
		remove: func(c *model.ClusterConfiguration, d *manifest.ClusterType) *Operation {
			if c.ImageID == "" {
				return nil
			}
			return disableType(d)
		},
	}
}

// clusterTypes includes the disabled types, which have no image.
func clusterTypes(v View) (all []*model.ClusterConfiguration) {
	dep := get(v, store.Deployments, deployment.ID)
	for _, c := range dep.ClusterConfigurations {
		all = append(all, &c)
	}
	for _, t := range dep.DisabledClusterTypes {
		all = append(all, &model.ClusterConfiguration{Type: t})
	}
	return all
}

func configureType(v View, d *manifest.ClusterType) *Operation {
	if d.Disabled {
		return disableType(d)
	}
	spec := model.ClusterConfigurationSpec{Type: d.Name, ImageID: v.ID(manifest.KindImage, d.Image)}
	return post("/enable_cluster_type", spec).says("use image %s for new clusters", d.Image)
}

func disableType(d *manifest.ClusterType) *Operation {
	return post("/disable_cluster_type", model.ClusterConfigurationSpec{Type: d.Name}).says("refuse new clusters")
}
