package copies

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/option"
	"github.com/pleiad/pleiad/internal/store"
)

// Differences compares a planned cluster with its original. It leaves out what always differs: the name, addresses and keys.
func (s Source) Differences(k model.ClusterKind, cl *model.Cluster) []model.CopyDifference {
	if s.Backup.ID == "" {
		return nil
	}

	c := &comparison{Source: s}
	c.add("version", s.Backup.Version, cl.Version)
	if s.original.ImageID == "" {
		c.unrecorded(k, cl)
	} else {
		c.place(cl)
		c.controlPlane(k, cl)
		c.outbound(cl)
		c.care(cl)
	}

	c.pools(k, cl)
	c.contents(k, cl)
	return c.found
}

type comparison struct {
	Source
	found []model.CopyDifference
}

func (c *comparison) add(what, was, is string) {
	if was != is {
		c.found = append(c.found, model.CopyDifference{What: what, Original: cmp.Or(was, "none"), Copy: cmp.Or(is, "none")})
	}
}

// unrecorded lists the choices for which an old backup of a deleted cluster has nothing to compare with.
func (c *comparison) unrecorded(k model.ClusterKind, cl *model.Cluster) {
	const unknown = "not in the backup"
	c.add("image", unknown, imageName(c.store, cl.ImageID))
	c.add("subnet", unknown, subnetName(c.store, cl.SubnetID))
	c.add(k.RoleIn(model.GroupControlPlane).Name+" nodes", unknown, groupText(cl.ControlPlane))
	c.add("backups, options and outbound access", unknown, "defaults, unless requested")
}

func (c *comparison) place(cl *model.Cluster) {
	o := c.original
	if o.ImageID != cl.ImageID {
		c.add("image", orDeleted(imageName(c.store, o.ImageID), o.ImageName), imageName(c.store, cl.ImageID))
	}
	if o.SubnetID != cl.SubnetID {
		c.add("subnet", orDeleted(subnetName(c.store, o.SubnetID), o.SubnetName), subnetName(c.store, cl.SubnetID))
	}

	c.add("additional subnets", c.subnetNames(o.AdditionalSubnetIDs), c.subnetNames(cl.AdditionalSubnetIDs))
	c.add("anti-affinity", cmp.Or(o.AntiAffinity, "preferred"), cmp.Or(cl.AntiAffinity, "preferred"))
}

func (c *comparison) controlPlane(k model.ClusterKind, cl *model.Cluster) {
	o := c.original
	c.add(k.RoleIn(model.GroupControlPlane).Name+" nodes", groupText(o.ControlPlane), groupText(cl.ControlPlane))
	if role := k.RoleIn(model.GroupService); role != nil {
		c.add(role.Name+" nodes", groupText(o.Service), groupText(cl.Service))
	}

	c.add("etcd of cluster", c.clusterName(o.ProviderID), c.clusterName(cl.ProviderID))
	c.add("workloads on the control plane", onOff(c.Backup.Converged), onOff(cl.Converged))
	c.add("hardened", onOff(o.Hardened), onOff(cl.Hardened))
	c.add("tokens of pods expire after an hour", onOff(o.Benchmark == model.BenchmarkFull), onOff(cl.Benchmark == model.BenchmarkFull))
}

func (c *comparison) outbound(cl *model.Cluster) {
	was, is := c.Egress, cl.Egress
	if was.TrustBundle != is.TrustBundle {
		c.add("trust bundle", bundleText(was.TrustBundle, "certificate"), bundleText(is.TrustBundle, "requested certificate"))
	}

	c.add("proxy", proxyText(was.Proxy), proxyText(is.Proxy))
	c.add("registry mirrors", mirrorsText(was.RegistryMirrors), mirrorsText(is.RegistryMirrors))
	c.add("DNS zones", mapText(was.DNSZones), mapText(is.DNSZones))
	c.add("DNS hosts", mapText(was.DNSHosts), mapText(is.DNSHosts))
	c.add("search domains", list(was.SearchDomains), list(is.SearchDomains))
	c.add("time servers", list(was.NTPServers), list(is.NTPServers))
	c.add("passwords", list(c.PasswordsFor), list(cl.PasswordsFor))
}

// care compares what keeps a cluster running, and who can use it.
func (c *comparison) care(cl *model.Cluster) {
	for _, o := range option.All {
		c.add(strings.ToLower(o.Title), o.Text(c.original.ClusterOptions), o.Text(cl))
	}
	c.add("logins", list(c.original.Logins), "")
}

func (c *comparison) pools(k model.ClusterKind, cl *model.Cluster) {
	was, is := c.poolTexts(k, c.Backup.Pools), c.poolTexts(k, cl.Pools)
	c.addAll("", was, is)
}

func (c *comparison) contents(k model.ClusterKind, cl *model.Cluster) {
	b := c.Backup
	c.add("root disks", sizeText(max(b.DiskSizeGB, model.RootDiskGB)), sizeText(cl.NodeDiskGB()))
	c.add("data disks", sizeText(b.DataDiskGB), sizeText(cl.DataDiskGB))
	c.add("pod network", b.PodCIDR, cl.PodCIDR)
	c.add("service network", b.ServiceCIDR, cl.ServiceCIDR)

	var addOns []string
	for _, a := range cl.AddOns {
		addOns = append(addOns, a.Name)
	}
	c.add("add-ons", list(slices.Sorted(slices.Values(c.AddOns))), list(slices.Sorted(slices.Values(addOns))))
	c.addAll("setting ", withDefaults(k, b.Settings), withDefaults(k, cl.Settings))
}

func (c *comparison) addAll(prefix string, was, is map[string]string) {
	names := slices.Concat(slices.Collect(maps.Keys(was)), slices.Collect(maps.Keys(is)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		c.add(prefix+name, was[name], is[name])
	}
}

func (c *comparison) poolTexts(k model.ClusterKind, pools []model.Pool) map[string]string {
	texts := map[string]string{}
	for _, p := range pools {
		if p.Count == 0 && !p.Autoscales() {
			continue
		}

		parts := []string{groupText(p.NodeGroup), p.Zone, subnetName(c.store, p.SubnetID), mapText(p.HostLabels), mapText(p.Labels)}
		parts = append(parts, mapText(p.Settings))
		for _, taint := range p.Taints {
			parts = append(parts, taint.String())
		}
		if p.Autoscales() {
			parts = append(parts, "autoscaling")
		}

		what := "pool " + p.Name
		if workers := k.RoleIn(model.GroupWorkers); p.Role != "" {
			what = p.Role + " nodes"
		} else if workers != nil && p.Name == nodespec.DefaultPool {
			what = workers.Name + " nodes"
		}
		texts[what] = list(slices.DeleteFunc(parts, func(part string) bool { return part == "" }))
	}
	return texts
}

func (c *comparison) subnetNames(ids []string) string {
	var names []string
	for _, id := range ids {
		names = append(names, orDeleted(subnetName(c.store, id), id))
	}
	return list(names)
}

func (c *comparison) clusterName(id string) string {
	if cl, err := store.Clusters.Get(c.store, id); err == nil {
		return cl.Name
	}
	return id
}

func imageName(r store.Reader, id string) string {
	if image, err := store.Images.Get(r, id); err == nil {
		return image.Name
	}
	return ""
}

func subnetName(r store.Reader, id string) string {
	if subnet, err := store.Subnets.Get(r, id); err == nil {
		return subnet.Name
	}
	return ""
}

func orDeleted(name, formerName string) string { return cmp.Or(name, formerName+" (deleted)") }

func withDefaults(k model.ClusterKind, values map[string]string) map[string]string {
	all := map[string]string{}
	for _, s := range k.Settings {
		all[s.Name] = s.Default
	}
	maps.Copy(all, values)
	return all
}

func groupText(g model.NodeGroup) string {
	if g.Count == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %s with %s", g.Count, g.Flavor, g.DiskFlavor)
}

func sizeText(gb int) string {
	if gb == 0 {
		return "the type's size"
	}
	return fmt.Sprint(gb, " GB")
}

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func bundleText(bundle, noun string) string {
	each, _ := input.Certificates([]byte(bundle)) // it is valid or empty
	if len(each) == 0 {
		return ""
	}
	return model.Count(len(each), noun)
}

func proxyText(p model.Proxy) string {
	text := strings.TrimSpace(p.HTTPProxy + " " + p.HTTPSProxy)
	if len(p.NoProxy) > 0 {
		text += " except " + list(p.NoProxy)
	}
	return text
}

func mirrorsText(mirrors []model.RegistryMirror) string {
	endpoints := map[string][]string{}
	for _, m := range mirrors {
		endpoints[m.Registry] = m.Endpoints
	}
	return mapText(endpoints)
}

func mapText[V any](m map[string]V) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(m)) {
		pairs = append(pairs, fmt.Sprint(key, "=", m[key]))
	}
	return list(pairs)
}

func list(items []string) string { return strings.Join(items, ", ") }
