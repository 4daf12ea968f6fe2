package simulation

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const backupID = "backup-id"

// cluster is the cluster of a Rehearsal. Its methods are the stages, which return their result in words.
type cluster struct {
	Rehearsal
	described model.ClusterKind
	world     *World

	// backup is nil until one has been taken.
	backup *model.ClusterBackup
	origin kind.Origin
	// uploaded and downloaded record that a node has transferred a backup.
	uploaded, downloaded bool
}

// create starts a new cluster. prepare may be nil.
func (c *cluster) create(s shape, prepare func(*World) error) (string, error) {
	spec := &model.Cluster{Meta: model.Meta{Name: "demo"}, Settings: maps.Clone(s.settings), Pools: []model.Pool{{Name: nodespec.DefaultPool}}}
	for _, role := range c.described.Roles {
		if role.Group == model.GroupExtra {
			spec.Pools = append(spec.Pools, model.Pool{Name: role.Name, Role: role.Name})
		}
		count, chosen := s.counts[role.Name]
		if !chosen {
			count = role.DefaultCount
		}
		spec.GroupOf(role).Count = count
	}
	countWorkers(spec)
	c.world = New(c.Kind, spec, &model.NodeImage{ClusterType: string(c.Kind.Type()), Version: "v1.0.0"})
	c.world.Agents.Output = c.output
	if c.Watch != nil {
		c.world.Agents.Effect = func(n *kind.Node, s plan.Step) bool {
			c.Watch(n.VM.Role, s)
			return true
		}
	}
	spec.Converged = spec.Workers() == 0 && c.described.Has(model.FeatureConverged)
	if err := c.Kind.Validate(spec, c.world.View.Image); err != nil {
		return s.String(), err
	}
	if prepare != nil {
		if err := prepare(c.world); err != nil {
			return s.String(), err
		}
	}
	return s.String(), c.settle(nil)
}

func countWorkers(spec *model.Cluster) {
	spec.WorkerCount = 0
	for _, p := range spec.Pools {
		spec.WorkerCount += p.Count
	}
}

// connect asks for the credential and the client's settings of a user in each role.
func (c *cluster) connect() (string, error) {
	var admitted []string
	for _, role := range []model.Role{model.RoleViewer, model.RoleContributor, model.RoleOwner} {
		user := model.ClusterUser{Caller: model.Caller{Subject: "user:alice"}, Role: role}
		access, err := c.Kind.Access(c.world.View, user)
		if errors.Is(err, model.ErrorOf(model.CodeAccessForbidden)) && role != model.RoleOwner {
			continue
		}
		if err == nil {
			err = c.checkAccess(user, access)
		}
		if err != nil {
			return "as " + string(role), err
		}
		admitted = append(admitted, string(role))
	}
	return "as " + strings.Join(admitted, ", "), nil
}

func (c *cluster) checkAccess(user model.ClusterUser, access kind.Access) error {
	v := c.world.View
	for _, name := range []string{access.CA, access.ClientCA, access.SigningKey} {
		if _, issued := v.Secrets[name]; name != "" && !issued {
			return fmt.Errorf("credentials need the secret %s, which the cluster does not have", name)
		}
	}
	connector, ok := c.Kind.(kind.Connector)
	if !ok {
		return nil
	}
	credential := model.ClusterCredential{Subject: access.Name, Endpoint: v.Cluster.Endpoint, CA: string(v.Secrets[access.CA].Certificate)}
	if access.SigningKey != "" {
		credential.Token = "header.claims.signature"
	} else {
		credential.Certificate, credential.Key = string(SecretText("cert", access.Name)), string(SecretText("key", access.Name))
	}
	if logins, ok := c.Kind.(kind.LoginConnector); ok && logins.HasLoginEnvironment() {
		login := model.IssuedLogin{ClusterLogin: model.ClusterLogin{User: "app_rehearsal"}, Password: "password"}
		if _, err := logins.LoginEnvironment(v, login); err != nil {
			return err
		}
	}
	env, err := connector.Environment(v, user, credential)
	if err != nil || c.CheckEnvironment == nil {
		return err
	}
	return c.CheckEnvironment(env)
}

func (c *cluster) grow() (string, error) { return c.resize(above) }

func (c *cluster) shrink() (string, error) {
	return c.resize(func(role model.NodeRole, _ int) int { return fewest(role) })
}

// resize gives one role after another a new number of nodes.
func (c *cluster) resize(next func(role model.NodeRole, count int) int) (string, error) {
	spec := c.world.View.Cluster
	var changes []string
	for _, role := range c.described.Roles {
		from := spec.GroupOf(role).Count
		to := next(role, from)
		if to == from {
			continue
		}
		change := fmt.Sprintf("%s from %d to %d", role.Name, from, to)
		c.world.Resize(spec.GroupName(role), to)
		countWorkers(spec)
		if err := c.Kind.Validate(spec, c.world.View.Image); err != nil {
			return change, err
		}
		if err := c.settle(nil); err != nil {
			return change, err
		}
		changes = append(changes, change)
	}
	if len(changes) == 0 {
		return "", skipped("each role allows only one number of nodes")
	}
	return strings.Join(changes, ", "), nil
}

// lose destroys the first node of each role in these groups, which is the leader where there is one.
func (c *cluster) lose(groups ...model.RoleGroup) (string, error) {
	w := c.world
	var lost []string
	for _, role := range c.described.Roles {
		i := slices.IndexFunc(w.View.Nodes, func(n kind.Node) bool { return n.VM.Role == role.Name })
		if !slices.Contains(groups, role.Group) || !c.canSpare(role) || i < 0 {
			continue
		}
		victim := w.View.Nodes[i].VM
		w.View.Nodes[i].Missing = true
		replaced := func() bool {
			return !slices.ContainsFunc(w.View.Nodes, func(n kind.Node) bool { return n.VM == victim })
		}
		if err := c.settle(replaced); err != nil {
			return victim.Name, err
		}
		lost = append(lost, victim.Name)
	}
	if len(lost) == 0 {
		return "", skipped("the kind has no such node that it could spare")
	}
	return "replaced " + strings.Join(lost, ", "), nil
}

// canSpare reports whether the cluster can replace a lost node of a role.
func (c *cluster) canSpare(role model.NodeRole) bool {
	count := c.world.View.Cluster.GroupOf(role).Count
	return !hasLeader(role) || count >= 3 || c.StartsOver != nil && c.StartsOver(role.Name, count)
}

func (c *cluster) upgrade() (string, error) {
	w := c.world
	next := *w.View.Image
	next.Version = "v1.0.1"
	if err := c.Kind.ValidateChange(w.View.Cluster, w.View.Image, &next); err != nil {
		return "", skipped(model.AsError(err).Message)
	}
	w.ChangeImage(next.Version)
	err := c.settle(func() bool {
		return !slices.ContainsFunc(w.View.Nodes, func(n kind.Node) bool { return n.VM.SourceImageID != w.View.Cluster.ImageID })
	})
	return fmt.Sprintf("to %s, with %d nodes", next.Version, len(w.View.Nodes)), err
}

func (c *cluster) renew() (string, error) {
	v := &c.world.View
	v.Now += (renewAfter + 24*time.Hour).Milliseconds()
	due := func() (count int) {
		for _, s := range v.Secrets {
			if s.Renew != 0 && s.Renew <= v.Now {
				count++
			}
		}
		return count
	}
	count := due()
	if count == 0 {
		return "", skipped("no certificate expires before its CA")
	}
	return fmt.Sprintf("%d after a year", count), c.settle(func() bool { return due() == 0 })
}

const noBackups = skipped("the kind has no backup script")

func (c *cluster) backUp() (string, error) {
	w, spec := c.world, c.world.View.Cluster
	restorer, ok := c.Kind.(kind.Restorer)
	if !ok || !restorer.SupportsBackups(w.View.Image) {
		return "", noBackups
	}
	node, origin, err := restorer.PlanBackup(w.View)
	if err != nil {
		return "", err
	}
	result := "on " + w.ByID(node).VM.Name
	if len(origin.Parts) > 0 {
		result = "in " + model.Count(len(origin.Parts)+1, "part")
	}

	spec.Backup = &model.RunningBackup{BackupID: backupID, NodeID: node, PartNodeIDs: origin.Parts}
	err = c.settle(func() bool { return c.uploaded || restorer.BackupFailure(w.View) != nil })
	if failure := restorer.BackupFailure(w.View); failure != nil {
		return result, failure
	}
	if err != nil {
		return result, err
	}
	spec.Backup, c.origin = nil, origin
	c.backup = &model.ClusterBackup{
		Meta: model.Meta{ID: backupID, Name: "backup"}, State: model.StateReady, ClusterID: spec.ID, ClusterName: spec.Name,
		Type: spec.Type, Version: spec.Version, PodCIDR: spec.PodCIDR, ServiceCIDR: spec.ServiceCIDR, Settings: spec.Settings,
	}
	return result, c.settle(nil)
}

func (c *cluster) restore() (string, error) {
	restorer, ok := c.Kind.(kind.Restorer)
	if !ok || c.backup == nil {
		return "", noBackups
	}
	w, spec := c.world, c.world.View.Cluster
	retired, err := restorer.PlanRestore(w.View, c.backup, c.origin)
	if err != nil {
		return "", err
	}
	spec.State, spec.TaskID = model.ClusterResizing, "task-restore"
	spec.Restore = &model.RunningRestore{BackupID: backupID, StartedTime: w.View.Now, Retired: retired}
	if len(retired) > 0 { // the controller replaces the first node, and the kind the others
		w.Replace(w.ByID(retired[0]))
	}
	return "into the same cluster", c.checkRestored(c.settle(nil))
}

func (c *cluster) copy() (string, error) {
	restorer, ok := c.Kind.(kind.Restorer)
	if !ok || c.backup == nil {
		return "", noBackups
	}
	other := &cluster{Rehearsal: c.Rehearsal, described: c.described}
	_, err := other.create(shape{settings: c.backup.Settings}, func(w *World) error {
		spec := w.View.Cluster
		spec.ID, spec.Version, w.View.Image.Version = "id-of-the-copy", c.backup.Version, c.backup.Version
		spec.Restore = &model.RunningRestore{BackupID: backupID, StartedTime: w.View.Now, Copy: true}
		maps.Copy(w.View.Secrets, c.origin.Secrets)
		_, err := restorer.PlanRestore(kind.View{Cluster: spec, Image: w.View.Image}, c.backup, c.origin)
		return err
	})
	return "into a new cluster", other.checkRestored(err)
}

func (c *cluster) checkRestored(err error) error {
	if err == nil && !c.downloaded {
		return errors.New("the cluster is ready, but no node has loaded the backup")
	}
	return err
}
