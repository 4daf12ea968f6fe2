// Package simulation runs a cluster in memory. A World carries out a kind's decisions as the
// controller would, and its Agents report the steps of their plans as done without running them.
// A Rehearsal takes a kind through its whole lifecycle in this way.
//
// The package is pure. A World must not be used by several goroutines.
package simulation

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// World is a cluster and its nodes. Its secrets are readable texts, so that tests can
// search for them.
type World struct {
	Kind kind.Kind
	View kind.View
	// Last is the latest decision.
	Last kind.Decision
	// Agents run the plans of the nodes.
	Agents Agents
	// Tolerates reports whether the cluster tolerates the loss of a node in a random history.
	// It may be nil.
	Tolerates func(n *kind.Node) bool
	// ReusesWorkers makes a resize use surplus workers again before it creates new ones.
	ReusesWorkers bool
	// IgnoresWorkloads spares tasks the check of the users' workloads.
	IgnoresWorkloads bool

	// created is the number of created nodes, which determines their addresses.
	created int
	// predecessors has the nodes that must be deleted before a node gets their data disk.
	predecessors map[*model.VM][]*model.VM
}

// New returns a World with a new cluster whose VMs are being created.
func New(k kind.Kind, c *model.Cluster, image *model.NodeImage) *World {
	c.Type, c.ID, c.Version, c.ImageID = k.Type(), "cluster-id", image.Version, "image-1"
	k.Default(c)
	c.State, c.TaskID, c.Converged = model.ClusterCreating, "task-1", c.WorkerCount == 0
	w := Of(k, kind.View{
		Now:       1_000_000,
		Cluster:   c,
		Image:     image,
		Subnet:    &model.Subnet{CIDR: "100.64.10.0/24", DNS: []string{"100.64.10.1"}},
		Secrets:   map[string]kind.Secret{},
		Addresses: map[string]netip.Addr{kind.EndpointAddress: netip.MustParseAddr("100.64.10.9")},
	})
	for _, spec := range k.Nodes(c) {
		w.Create(spec)
	}
	w.attachDataDisks()
	return w
}

// Of returns a World with an existing cluster.
func Of(k kind.Kind, v kind.View) *World {
	w := &World{Kind: k, View: v, predecessors: map[*model.VM][]*model.VM{}}
	w.Agents.view = &w.View
	return w
}

// Create adds a VM with the next address.
func (w *World) Create(spec kind.NodeSpec) {
	address := netip.AddrFrom4([4]byte{100, 64, 10, byte(20 + w.created)})
	w.created++
	w.View.Nodes = append(w.View.Nodes, kind.Node{Image: w.View.Image, VM: &model.VM{
		Meta: model.Meta{ID: "vm-" + spec.Name, Name: spec.Name}, State: model.VMCreating, SourceImageID: w.View.Cluster.ImageID,
		Flavor: spec.Flavor, Role: spec.Role, Pool: spec.Pool, Number: spec.Number, Host: "host-1",
		Hardened: w.View.Cluster.Hardened, Benchmark: w.View.Cluster.Benchmark,
		Networks: []model.VMNetwork{{IPAddress: address.String()}},
	}})
}

// Node returns the node with this name, or nil.
func (w *World) Node(name string) *kind.Node { return w.View.NodeNamed(name) }

// ByID returns the node with this VM id, or nil.
func (w *World) ByID(id string) *kind.Node {
	i := slices.IndexFunc(w.View.Nodes, func(n kind.Node) bool { return n.VM.ID == id })
	if i < 0 {
		return nil
	}
	return &w.View.Nodes[i]
}

// Decide makes a decision and stores it in Last.
func (w *World) Decide() kind.Decision {
	if c := w.View.Cluster; w.IgnoresWorkloads && c.TaskID != "" {
		c.Workloads = &model.WorkloadCheck{TaskID: c.TaskID}
	}

	w.Last = w.Kind.Decide(w.View)
	return w.Last
}

// renewAfter is the time after which certificates are renewed.
const renewAfter = 240 * 24 * time.Hour

// SecretText returns the content of a secret.
func SecretText(what, name string) []byte { return []byte("<" + what + " " + name + ">\n") }

// Issue issues a secret. It returns an error if the issuer does not exist.
func (w *World) Issue(r kind.Request) error {
	switch {
	case r.KeyPair, r.SigningKey:
		w.View.Secrets[r.Name] = kind.Secret{Key: SecretText("key", r.Name), PublicKey: SecretText("public", r.Name)}
	case r.Token != "":
		w.View.Secrets[r.Name] = kind.Secret{Token: "abcdef.0123456789abcdef"}
	case r.CA != nil:
		w.View.Secrets[r.Name] = kind.Secret{Certificate: SecretText("cert", r.Name), Key: SecretText("key", r.Name)}
	case r.Certificate != nil:
		if _, ok := w.View.Secrets[r.Certificate.Issuer]; !ok {
			return fmt.Errorf("%s was requested before its issuer %s", r.Name, r.Certificate.Issuer)
		}
		name, renew := r.Name, w.View.Now+renewAfter.Milliseconds()
		if _, ok := w.View.Secrets[r.Name]; ok {
			name += ", renewed"
		}
		if r.Certificate.Lasting {
			renew = math.MaxInt64
		}
		w.View.Secrets[r.Name] = kind.Secret{Certificate: SecretText("cert", name), Key: SecretText("key", name), Renew: renew}
	default:
		return fmt.Errorf("request %s is empty", r.Name)
	}
	return nil
}

// Apply sends a plan to a node.
func (w *World) Apply(id string, p plan.Plan) error {
	if err := p.Validate(); err != nil {
		return err
	}
	n := w.ByID(id)
	if n == nil || p.NodeID != id {
		return fmt.Errorf("the plan for node %s was sent to node %s", p.NodeID, id)
	}
	n.Plan = &p
	return nil
}

// Replace replaces a node, as a user can. The new node gets a different number.
func (w *World) Replace(old *kind.Node) {
	w.replace(old, kind.Replacement{Operation: model.OpReplaceNode, Why: "a user asked for it"})
}

func (w *World) replace(old *kind.Node, r kind.Replacement) {
	for _, spec := range w.Kind.Nodes(w.View.Cluster) {
		if spec.Name == old.VM.Name {
			g := w.View.Cluster.Group(spec.Pool)
			*g = g.Without(spec.Number)
			predecessor, existing := old.VM, len(w.View.Nodes)
			w.grow(spec.Pool)
			for _, n := range w.View.Nodes[existing:] {
				w.predecessors[n.VM] = append(slices.Clone(w.predecessors[predecessor]), predecessor)
				departure := model.NewDisruption(predecessor, r.Operation, r.Why, w.View.Now)
				w.View.Cluster.NoteSuccessor(departure, n.VM.Name, spec.DataDisk.SizeGB > 0)
			}
			return
		}
	}
}

// grow adds a node to a group, with the lowest free number.
func (w *World) grow(pool string) {
	g, taken := w.View.Cluster.Group(pool), map[int]bool{}
	for _, n := range w.View.Nodes {
		if n.VM.Pool == pool {
			taken[n.VM.Number] = true
		}
	}
	next := 0
	for g.Has(next) || taken[next] {
		next++
	}
	*g = g.With(next)
	for _, spec := range w.Kind.Nodes(w.View.Cluster) {
		if w.Node(spec.Name) == nil {
			w.Create(spec)
		}
	}
}

// Resize changes the number of nodes in a group, in a new task.
func (w *World) Resize(pool string, count int) {
	c := w.View.Cluster
	if len(c.Pools) > 0 && pool == c.Pools[0].Name {
		c.WorkerCount = count
	}
	group := c.Group(pool)
	for group.Count > count {
		numbers := group.NodeNumbers()
		*group = group.Without(numbers[len(numbers)-1])
	}
	for _, n := range w.View.Nodes {
		vm := n.VM
		if w.ReusesWorkers && pool != "" && vm.Pool == pool && group.Count < count && !group.Has(vm.Number) &&
			vm.State == model.VMStarted && !vm.Deleting && !vm.PowerOff && !vm.Leaving && vm.SourceImageID == c.ImageID {
			*group = group.With(vm.Number)
		}
	}
	for group.Count < count {
		w.grow(pool)
	}
	w.attachDataDisks()
	c.State, c.TaskID = model.ClusterResizing, "task-2"
}

// ChangeImage changes the cluster to an image with this version, in a new task.
func (w *World) ChangeImage(version string) {
	c, image := w.View.Cluster, *w.View.Image
	image.ContainerImages = maps.Clone(image.ContainerImages)
	for name, ref := range image.ContainerImages {
		image.ContainerImages[name] = strings.ReplaceAll(ref, image.Version, version)
	}
	image.Version, w.View.Image = version, &image
	c.ImageID, c.Version = "image-of-"+version, version
	c.State, c.TaskID = model.ClusterResizing, "task-3"
}

// Note stores the disruptions and the workloads in a decision.
func (w *World) Note(d kind.Decision) {
	c := w.View.Cluster
	c.Disruptions = c.Disruptions.Without(d.Ended...).With(d.Noted...)

	if d.Workloads != nil || c.TaskID == "" {
		c.Workloads = d.Workloads
	}
}

// Publish stores the published properties and the endpoint.
func (w *World) Publish(d kind.Decision) {
	if w.View.Cluster.ExtendedProperties == nil {
		w.View.Cluster.ExtendedProperties = map[string]string{}
	}
	maps.Copy(w.View.Cluster.ExtendedProperties, d.Publish)
	if d.Endpoint != "" {
		w.View.Cluster.Endpoint = d.Endpoint
	}
}

// CarryOut carries out the last decision in the order that kind.Decision requires.
func (w *World) CarryOut() error {
	d := w.Last
	for _, r := range d.Issue {
		if err := w.Issue(r); err != nil {
			return err
		}
	}
	if len(d.Issue) > 0 {
		return nil
	}
	w.Note(d)
	for _, id := range d.Stop {
		w.ByID(id).VM.PowerOff, w.ByID(id).VM.State = true, model.VMStopped
	}
	if len(d.ForgottenUsers) > 0 {
		w.View.Cluster.FormerUsers = nil
	}
	for _, name := range d.Forget {
		delete(w.View.Secrets, name)
	}
	for _, id := range d.Remove {
		w.ByID(id).VM.Deleting = true
	}
	for _, r := range d.Replace {
		w.replace(w.ByID(r.NodeID), r)
	}
	for id, p := range d.Apply {
		if err := w.Apply(id, p); err != nil {
			return err
		}
	}
	w.Publish(d)
	return nil
}

// Idle reports whether there is nothing to do.
func Idle(d kind.Decision) bool {
	onNodes := len(d.Apply) + len(d.Stop) + len(d.Remove) + len(d.Replace)
	return d.Workloads == nil && onNodes+len(d.Issue)+len(d.Noted)+len(d.Ended)+len(d.Publish)+len(d.Forget) == 0
}

// RunAll creates and deletes VMs, and lets all nodes that are reporting run their plans, until
// nothing changes.
func (w *World) RunAll() error {
	for range 50 {
		idle := Idle(w.Decide())
		if err := w.CarryOut(); err != nil {
			return err
		}
		w.FinishDeletions()
		for i := range w.View.Nodes {
			n := &w.View.Nodes[i]
			if n.VM.State == model.VMCreating {
				n.VM.State, idle = model.VMStarted, false
			}
			if n.VM.State != model.VMStarted || n.Missing || n.Silent > 0 || n.Plan == nil || n.Report.AllDone(*n.Plan) {
				continue
			}
			if err := w.Agents.Run(n.VM.Name, "all"); err != nil {
				return err
			}
			idle = false
		}
		if idle {
			return nil
		}
	}
	return fmt.Errorf("the cluster keeps changing")
}

// FinishDeletions removes VMs that are being deleted, and passes their data disks on.
func (w *World) FinishDeletions() {
	w.View.Nodes = slices.DeleteFunc(w.View.Nodes, func(n kind.Node) bool { return n.VM.Deleting })
	w.attachDataDisks()
}

// attachDataDisks gives each node its data disk, once no predecessor has it any more.
func (w *World) attachDataDisks() {
	exists := func(vm *model.VM) bool {
		return slices.ContainsFunc(w.View.Nodes, func(n kind.Node) bool { return n.VM == vm })
	}
	for _, spec := range w.Kind.Nodes(w.View.Cluster) {
		if spec.DataDisk == (kind.DataDisk{}) {
			continue
		}
		n := w.Node(spec.Name)
		if n == nil || len(n.VM.AttachedDisks) > 0 || slices.ContainsFunc(w.predecessors[n.VM], exists) {
			continue
		}
		n.VM.AttachedDisks = []model.AttachedDisk{{
			ID: "disk-" + spec.Name, Name: "data", Kind: model.FlavorPersistentDisk, State: model.DiskAttached,
			CapacityGB: spec.DataDisk.SizeGB, Path: spec.DataDisk.Path,
		}}
	}
}

// StoreStatus stores the conditions and the status of the add-ons in the last decision.
func (w *World) StoreStatus() {
	c := w.View.Cluster
	for _, condition := range w.Last.Conditions {
		condition.Time = w.View.Now
		c.Conditions = model.SetCondition(c.Conditions, condition)
	}
	for name, status := range w.Last.AddOns {
		a := c.AddOn(name)
		a.Version, a.Health = status.Version, status.Health
	}
}
