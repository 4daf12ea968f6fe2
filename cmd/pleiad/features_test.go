//go:build linux

package main

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/kinds"
	"github.com/pleiad/pleiad/test/manual"
)

func yes(has bool) string {
	if has {
		return "yes"
	}
	return "no"
}

func TestDriversReference(t *testing.T) {
	guides := map[string]string{
		"ec2": "[Amazon EC2](../hosts/ec2.md)", "ironic": "[physical machines, through Ironic](../hosts/ironic.md)",
		"libvirt": "[KVM](../hosts/kvm.md)", "lxd": "[LXD and Incus](../hosts/lxd.md)", "machine": "[your own machines](../hosts/machines.md)",
		"openstack": "[OpenStack](../hosts/openstack.md)", "vsphere": "[vCenter and ESXi](../hosts/vsphere.md)",
	}
	all := connectors()

	drivers := manual.Header("driver", "hosts", "formats of images")
	var varying []model.Capability
	for _, name := range all.Names() {
		if guides[name] == "" {
			t.Errorf("got no guide for the driver %s, want one", name)
		}

		d := all[name].Describe()
		drivers += manual.Row("`"+name+"`", guides[name], "`"+strings.Join(d.ImageFormats, "`, `")+"`")
		varying = append(varying, d.Unsupported...)
	}
	manual.CheckTable(t, "docs/reference/features.md", drivers)

	slices.Sort(varying)
	features := manual.Header(append([]string{"feature of a host"}, all.Names()...)...)
	for _, c := range slices.Compact(varying) {
		cells := []string{c.Title()}
		for _, name := range all.Names() {
			cells = append(cells, yes(!slices.Contains(all[name].Describe().Unsupported, c)))
		}
		features += manual.Row(cells...)
	}
	manual.CheckTable(t, "docs/reference/features.md", features)
}

func TestTypesReference(t *testing.T) {
	types, header := []model.ClusterKind{kubernetes.Kind{}.Describe()}, []string{"feature of a cluster", "Kubernetes"}
	for _, offer := range kinds.Offers()[1:] {
		k, err := kinds.Load(kinds.Folder(string(offer.Type)))
		if err != nil {
			t.Fatal(err)
		}
		types, header = append(types, k.Describe()), append(header, offer.Title)
	}

	table := manual.Header(header...)
	row := func(title string, has func(model.ClusterKind) bool) {
		cells := []string{title}
		for _, k := range types {
			cells = append(cells, yes(has(k)))
		}
		table += manual.Row(cells...)
	}
	feature := func(title string, f model.KindFeature) {
		row(title, func(k model.ClusterKind) bool { return k.Has(f) })
	}

	feature("[backups](../use/backups.md)", model.FeatureBackups)
	feature("[point-in-time recovery](../use/point-in-time.md)", model.FeatureChangeLog)
	feature("[restore tests](../use/restore-tests.md)", model.FeatureRestoreTests)
	feature("[imports](../use/importing.md)", model.FeatureImports)
	row("[data disks](../use/data-disks.md)", func(k model.ClusterKind) bool {
		return slices.ContainsFunc(k.Roles, func(r model.NodeRole) bool { return r.DataDiskGB > 0 })
	})
	row("[logins for applications](../use/logins.md)", func(k model.ClusterKind) bool { return len(k.LoginRoles) > 0 })
	row("[parameters](../use/changes.md#parameters-of-databases)", func(k model.ClusterKind) bool { return len(k.Parameters) > 0 })
	row("[metrics for the project's monitoring](../use/monitoring.md)", func(k model.ClusterKind) bool {
		return k.Has(model.FeatureMetrics) || k.Has(model.FeatureAddOns)
	})
	feature("[passwords of registries](../operate/proxy.md#passwords)", model.FeatureRegistryPasswords)
	feature("[add-ons](../use/add-ons.md)", model.FeatureAddOns)
	feature("[autoscaling](../use/node-pools.md#autoscaling)", model.FeatureAutoscaling)
	feature("[labels and taints of pools](../use/node-pools.md)", model.FeatureLabels)
	manual.CheckTable(t, "docs/reference/features.md", table)
}

func TestPortsReference(t *testing.T) {
	table := manual.Header("cluster", "nodes", "ports") + manual.Row("Kubernetes", "all", "all")
	for _, offer := range kinds.Offers()[1:] {
		data, err := fs.ReadFile(kinds.Folder(string(offer.Type)), "kind.yaml")
		if err != nil {
			t.Fatal(err)
		}

		type role struct {
			Name  string
			Ports []string
		}
		var spec struct {
			Defaults role
			Roles    []role
		}
		if err := yaml.Unmarshal(data, &spec); err != nil {
			t.Fatal(err)
		}

		for _, r := range spec.Roles {
			if r.Ports == nil {
				r.Ports = spec.Defaults.Ports
			}
			if len(r.Ports) > 0 {
				table += manual.Row(offer.Title, r.Name, strings.Join(r.Ports, ", "))
			}
		}
	}
	manual.CheckTable(t, "docs/start/install.md", table)
}
