package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// ShownCluster is a cluster and its VMs in one document. An embedded types.Cluster would encode only itself.
type ShownCluster struct {
	model.Cluster
	VMs []types.VM `json:"vms"`
}

func clusterShow(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "show", "Show a cluster's health, addresses, size and backups", nil)
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		nodes, err := api.Clusters.VMs(ctx, found.ID)
		if err != nil {
			return err
		}

		switch s.Out.Format {
		case kit.FormatTable:
			return newClusterView(ctx, api, found, nodes, withScope(c, found.Name)).print(s.Out)
		case kit.FormatBare:
			return printScriptedCluster(ctx, s, found, nodes)
		}
		return s.Out.PrintDocument(ShownCluster{convert.To[model.Cluster](found), nodes})
	})
	return c
}

// printScriptedCluster prints one line for the cluster, and one for each node of its control plane.
func printScriptedCluster(ctx context.Context, s *kit.Session, c *types.Cluster, nodes []types.VM) error {
	if err := nouns.Clusters.Print(ctx, s, *c); err != nil {
		return err
	}

	return kit.PrintList(s.Out, []kit.Column[types.VM]{
		{"VM ID", func(v types.VM) string { return v.ID }},
		{"VM Name", func(v types.VM) string { return v.Name }},
		{"VM IP", nouns.AddressOf},
	}, slices.DeleteFunc(nodes, isWorker), nil)
}

func isWorker(v types.VM) bool { return v.Pool != "" && v.Pool != types.ServiceGroup }

// clusterView is what people see of a cluster, in the words of its type.
type clusterView struct {
	*types.Cluster
	kind    *types.ClusterKind
	nodes   []types.VM
	backups []types.ClusterBackup
	names   *kit.Directory
	// argument names the cluster on a command line.
	argument string
}

func newClusterView(ctx context.Context, api *client.Client, c *types.Cluster, nodes []types.VM, argument string) clusterView {
	k, err := KindOf(ctx, api, c)
	if err != nil { // a cluster whose type is broken needs to be shown most
		k = AssumedKind(string(c.Type))
	}

	v := clusterView{Cluster: c, kind: k, nodes: nodes, names: kit.NewDirectory(ctx, api), argument: argument}
	if k.Has(types.FeatureBackups) {
		v.backups, _ = api.Backups.OfCluster(ctx, c.ID) // likewise
		v.backups = slices.DeleteFunc(v.backups, func(b types.ClusterBackup) bool { return b.State != types.StateReady })
		slices.SortFunc(v.backups, func(a, b types.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	}
	return v
}

// fact is a line of the details with a value that is already known.
func fact(title, value string) kit.Column[types.Cluster] {
	return kit.Column[types.Cluster]{title, func(types.Cluster) string { return value }}
}

// maxShownNodes is the size up to which the details list all nodes of a cluster.
const maxShownNodes = 12

func (v clusterView) print(out *kit.Printer) error {
	details := slices.Concat(v.healthFacts(), v.accessFacts(), v.targetFacts(), v.sizeFacts(), v.backupFacts(), v.otherFacts(out.Wide))
	if err := kit.PrintObject(out, details, *v.Cluster); err != nil || len(v.nodes) == 0 {
		return err
	}

	nodes := v.nodes
	if len(nodes) > maxShownNodes && !out.Wide {
		nodes = slices.DeleteFunc(slices.Clone(nodes), isWorker)
	}

	out.Say("")
	err := kit.PrintTable(out, kit.WithoutEmpty([]kit.Column[types.VM]{
		{"Node", func(n types.VM) string { return n.Name }},
		readinessColumn(v.Cluster),
		{"Duty", func(n types.VM) string { return n.Duty }},
		{"Address", nouns.AddressOf},
		{"Host", func(n types.VM) string { return n.Host }},
	}, nodes), nodes)
	if len(nodes) < len(v.nodes) {
		out.Say("To see all %d nodes, run \"pleiad node list %s\".", len(v.nodes), v.argument)
	}
	return err
}

func (v clusterView) healthFacts() []kit.Column[types.Cluster] {
	conditions := slices.DeleteFunc(slices.Clone(v.Conditions), func(c types.Condition) bool { return c.Status == "True" })
	return []kit.Column[types.Cluster]{
		fact("Name", v.Name),
		fact("Type", strings.TrimSpace(v.kind.Title+" "+v.Version)),
		fact("State", string(v.State)),
		fact("Health", v.healthText()),
		fact("Error", v.ErrorReason),
		fact("In progress", cmp.Or(operationsText(*v.Cluster), v.TaskID)),
		fact("Conditions", observedText(conditions, time.Now())),
	}
}

func (v clusterView) healthText() string {
	h := v.Health
	if h == nil {
		return ""
	}

	text := fmt.Sprintf("%s, with %d of %s ready", h.Status, h.ReadyNodes, model.Count(h.Nodes, "node"))
	if h.Problem != "" {
		text += "\n" + kit.OneLine(h.Problem)
	}
	if h.Action != "" {
		text += "\n  Next: " + kit.OneLine(h.Action)
	}
	return text
}

func (v clusterView) accessFacts() []kit.Column[types.Cluster] {
	endpoint, err := url.Parse(v.Endpoint)
	if err != nil || v.Endpoint == "" {
		return nil
	}

	facts := []kit.Column[types.Cluster]{
		fact("Connect", v.connectText()),
		fact("Endpoint", v.Endpoint),
		fact("Read endpoint", v.ExtendedProperties[model.PropertyReadEndpoint]),
	}
	for _, p := range v.kind.OtherPorts {
		other := url.URL{Scheme: endpoint.Scheme, Host: net.JoinHostPort(endpoint.Hostname(), strconv.Itoa(p.Port))}
		facts = append(facts, fact(kit.Capitalized(kit.OneLine(p.Name)), other.String()))
	}
	return append(facts, fact("Logins", v.loginsText()))
}

// targetFacts are there before the endpoint is, so that the user can set it up meanwhile.
func (v clusterView) targetFacts() []kit.Column[types.Cluster] {
	if len(v.EndpointTargets) == 0 {
		return nil
	}

	var lines []string
	for _, t := range v.EndpointTargets {
		lines = append(lines, kit.OneLine(model.EndpointTarget(t).String()))
	}
	check := fmt.Sprintf("HTTP on port %d, path %s", model.TargetCheckPort, model.TargetCheckPath)

	return []kit.Column[types.Cluster]{fact("Targets", strings.Join(lines, "\n")), fact("Health check", check)}
}

func (v clusterView) connectText() string {
	switch {
	case v.kind.Has(types.FeatureKubeconfig):
		return "pleiad cluster kubeconfig " + v.argument + " --merge"
	case len(clientOf(v.kind).Command) > 0:
		return "pleiad cluster connect " + v.argument
	}
	return "pleiad cluster env " + v.argument
}

func (v clusterView) loginsText() string {
	if len(v.Logins) == 0 && len(v.kind.LoginRoles) > 0 {
		return "none; run \"pleiad cluster login create " + v.argument + " NAME\""
	}
	return kit.Joined(v.Logins, ", ", func(l types.ClusterLogin) string { return l.Name + " (" + l.Role + ")" })
}

func (v clusterView) sizeFacts() []kit.Column[types.Cluster] {
	var lines []string
	add := func(role *types.NodeRole, group types.NodeGroup, pool, more string) {
		if role == nil || group.Count == 0 && more == "" {
			return
		}
		if group.Flavor != "" {
			more += " of flavor " + group.Flavor
		}
		lines = append(lines, model.Count(group.Count, nodeWord(role.Name))+more+v.resourcesText(role, pool))
	}

	add(v.kind.RoleIn(types.GroupControlPlane), v.ControlPlane, "", "")
	add(v.kind.RoleIn(types.GroupService), v.Service, types.ServiceGroup, "")
	for _, p := range v.Pools {
		more := ""
		if p.Role == "" && p.Name != string(types.GroupWorkers) {
			more = " in pool " + p.Name
		}
		if p.Autoscaling.Max > 0 {
			more += fmt.Sprintf(" (%d to %d)", p.Autoscaling.Min, p.Autoscaling.Max)
		}
		add(v.kind.Role(nouns.RoleOfPool(v.kind, p)), p.NodeGroup, p.Name, more)
	}

	facts := []kit.Column[types.Cluster]{fact("Size", strings.Join(lines, "\n")), fact("Root disks", kit.GigabytesText(v.NodeDiskGB()))}
	if v.ProviderID != "" {
		facts = append(facts, fact("Etcd", "shared with cluster "+v.names.Name(kit.KindCluster, v.ProviderID)))
	}
	return facts
}

// nodeWord returns what a node of a role is called: a server, but an etcd node.
func nodeWord(role string) string {
	if slices.ContainsFunc([]string{"er", "or", "ent", "ica"}, func(end string) bool { return strings.HasSuffix(role, end) }) {
		return role
	}
	return role + " node"
}

// resourcesText says what each node of a pool has.
func (v clusterView) resourcesText(role *types.NodeRole, pool string) string {
	var parts []string
	if i := slices.IndexFunc(v.nodes, func(n types.VM) bool { return n.Pool == pool }); i >= 0 {
		for _, cost := range v.nodes[i].Cost {
			switch cost.Key {
			case "vm.cpu":
				parts = append(parts, model.Count(int(cost.Value), "CPU"))
			case "vm.memory":
				parts = append(parts, fmt.Sprintf("%g %s memory", cost.Value, cost.Unit))
			}
		}
	}
	if role.DataDiskGB > 0 {
		parts = append(parts, kit.GigabytesText(cmp.Or(v.DataDiskGB, role.DataDiskGB))+" data disk")
	}

	if len(parts) == 0 {
		return ""
	}
	return ": " + strings.Join(parts, ", ")
}

func (v clusterView) backupFacts() []kit.Column[types.Cluster] {
	if !v.kind.Has(types.FeatureBackups) {
		return nil
	}

	schedule := fmt.Sprintf("every %s; the last %d are kept", input.DurationText(v.BackupSchedule.Interval()), v.BackupSchedule.Kept())
	if v.BackupSchedule.Disabled {
		schedule = "off; run \"pleiad cluster backup schedule " + v.argument + " --on\""
	}
	return []kit.Column[types.Cluster]{fact("Backups", schedule), fact("Restorable", v.restorableText()), {"Restore test", lastRestoreText}}
}

func (v clusterView) restorableText() string {
	if len(v.backups) == 0 {
		return "nothing yet; run \"pleiad cluster backup create " + v.argument + "\""
	}

	var lines []string
	for _, p := range PeriodsOf(v.backups) {
		lines = append(lines, "any time from "+p.FromText()+" to "+p.UntilText())
	}

	newest := v.backups[len(v.backups)-1]
	return strings.Join(append(lines, model.Count(len(v.backups), "backup")+", the newest from "+kit.TimeText(newest.CreatedTime)), "\n")
}

// routineCondition matches the conditions that say nothing new while they are true.
var routineCondition = regexp.MustCompile(`(Ready|Running|Attached|BackedUp|Saved|Tested|Space)$`)

func (v clusterView) otherFacts(wide bool) []kit.Column[types.Cluster] {
	properties := maps.Clone(v.ExtendedProperties)
	for _, shownAbove := range []string{"cluster_version", "endpoint_ip", model.PropertyReadEndpoint} {
		delete(properties, shownAbove)
	}
	conditions := slices.DeleteFunc(slices.Clone(v.Conditions), func(c types.Condition) bool {
		return c.Status != "True" || !wide && routineCondition.MatchString(c.Type)
	})

	egress := func(c types.Cluster) types.Egress { return c.Egress }
	return slices.Concat(
		[]kit.Column[types.Cluster]{{"Add-ons", nouns.AddOnsText}, fact("Settings", kit.PairsText(v.Settings))},
		optionColumns(),
		nouns.EgressColumns(egress),
		CompanyColumns(egress, func(c types.Cluster) []string { return c.PasswordsFor }),
		[]kit.Column[types.Cluster]{
			fact("Other conditions", observedText(conditions, time.Now())),
			fact("Properties", kit.PairsText(properties)),
			fact("Image", v.names.Name(kit.KindImage, v.ImageID)),
			fact("Outdated by", nouns.NewerText(v.NewerImage)),
			fact("Created", kit.TimeText(v.CreatedTime)),
			fact("ID", v.ID),
		},
	)
}
