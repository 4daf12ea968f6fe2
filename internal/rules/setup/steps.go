// Package setup decides what a new installation still needs for its first cluster, and which
// subnets would work on a host. It is pure: the callers collect the facts.
package setup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Installation is what operators provide for clusters.
type Installation struct {
	// Type is the type of the first cluster. If it is empty, any type will do.
	Type    model.ClusterType
	Hosts   []*model.Host
	Subnets []*model.Subnet
	Images  []*model.Image
	Enabled []model.ClusterConfiguration
	// Runs reports whether a host supports an image's architecture and one of its formats.
	Runs func(*model.Host, *model.Image) bool
}

// Facts is an installation as one user finds it.
type Facts struct {
	Installation
	// HasAdministrator is set if an administrator can sign in.
	HasAdministrator bool
	// Tenants and Projects are the names of those that the user can find.
	Tenants, Projects []string
	// Views, Operates and Administers are the user's permissions on the system.
	Views, Operates, Administers bool
}

// Status lists the steps to a first cluster. A user who may not view the system learns only
// whether the operators' part is done, and a user gets only commands that they may run.
func Status(f Facts) model.SetupStatus {
	provided := []model.SetupStep{f.Host(), f.Subnet(), f.Image(), f.ClusterType()}
	complete := !slices.ContainsFunc(provided, func(s model.SetupStep) bool { return !s.Done })
	status := model.SetupStatus{Ready: complete && len(f.Projects) > 0}
	if !f.Views {
		installation := done(model.SetupInstallation, "the installation is ready for clusters")
		if !complete {
			installation = blocked(model.SetupInstallation, "the installation is not ready for clusters", "ask an operator to run 'pleiad system status'")
		}
		status.Steps = []model.SetupStep{installation, f.ownProject()}
		return status
	}
	status.Steps = []model.SetupStep{restrict(f.administrator(), f.Administers, "an administrator")}
	for _, step := range provided {
		status.Steps = append(status.Steps, restrict(step, f.Operates, "an operator"))
	}
	status.Steps = append(status.Steps,
		restrict(f.tenant(), f.Administers, "an administrator"),
		restrict(f.project(), f.Administers, "an administrator or an owner of the tenant"))
	return status
}

func done(id, message string) model.SetupStep {
	return model.SetupStep{ID: id, Done: true, Message: message}
}

func todo(id, message, command string) model.SetupStep {
	return model.SetupStep{ID: id, Message: message, Command: command}
}

func blocked(id, message, action string) model.SetupStep {
	return model.SetupStep{ID: id, Message: message, Action: action}
}

// restrict replaces the command of a step that the user may not do.
func restrict(step model.SetupStep, allowed bool, who string) model.SetupStep {
	if allowed || step.Command == "" {
		return step
	}
	return blocked(step.ID, step.Message, "ask "+who+" to run: "+step.Command)
}

func (f Facts) administrator() model.SetupStep {
	if f.HasAdministrator {
		return done(model.SetupAdministrator, "an administrator can sign in")
	}
	return todo(model.SetupAdministrator, "no administrator can sign in to the web page", "pleiad setup link")
}

func (f Facts) tenant() model.SetupStep {
	if len(f.Tenants) > 0 {
		return done(model.SetupTenant, model.Count(len(f.Tenants), "tenant"))
	}
	return todo(model.SetupTenant, "there is no tenant", "pleiad tenant create NAME --limits 'vm.memory 64 GB, vm.cpu 32 COUNT'")
}

func (f Facts) project() model.SetupStep {
	if len(f.Projects) > 0 {
		return done(model.SetupProject, model.Count(len(f.Projects), "project"))
	}
	tenant := "TENANT"
	if len(f.Tenants) == 1 {
		tenant = f.Tenants[0]
	}
	return todo(model.SetupProject, "there is no project", "pleiad project create NAME --tenant "+tenant+" --percent 100")
}

// ownProject is the last step for a user without a role on the system.
func (f Facts) ownProject() model.SetupStep {
	switch step := f.project(); {
	case step.Done:
		return step
	case len(f.Tenants) > 0:
		return blocked(step.ID, "your tenant has no project", "an owner of the tenant can run: "+step.Command)
	}
	return blocked(model.SetupProject, "you have no role on a project", "ask an owner of a project, or an administrator, for one")
}

func takesNodes(h *model.Host) bool {
	return h.State == model.HostReady && h.Answers() && slices.Contains(h.UsageTags, model.UsageCloud)
}

func only[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

// Host is the step that provides a host for nodes.
func (in Installation) Host() model.SetupStep {
	const id, create = model.SetupHost, "pleiad host create --name NAME --driver DRIVER --address ADDRESS"
	if usable := only(in.Hosts, takesNodes); len(usable) > 0 {
		return done(id, model.Count(len(usable), "host")+" can run nodes")
	}
	if len(in.Hosts) == 0 {
		return todo(id, "no host is registered", create)
	}
	candidates := only(in.Hosts, func(h *model.Host) bool { return slices.Contains(h.UsageTags, model.UsageCloud) })
	if len(candidates) == 0 {
		return todo(id, "no host has the usage tag CLOUD", create)
	}
	h := candidates[0]
	name, why := cmp.Or(h.Name, h.ID), "no host can run nodes: host "+h.Title()
	switch {
	case !h.IsRegistered():
		return blocked(id, why+" is being registered", "wait until it is READY")
	case h.Unreachable() != nil:
		return todo(id, why+" cannot be reached", "pleiad host check "+name)
	case h.State == model.HostSuspended:
		return todo(id, why+" is suspended", "pleiad host resume "+name)
	}
	return todo(id, why+" is in maintenance", "pleiad host exit-maintenance "+name)
}

// Subnet is the step that provides addresses for nodes.
func (in Installation) Subnet() model.SetupStep {
	const id = model.SetupSubnet
	var networks []string
	for _, h := range only(in.Hosts, (*model.Host).IsRegistered) {
		networks = append(networks, h.Facts.Networks...)
	}
	slices.Sort(networks)
	networks = slices.Compact(networks)
	attached := only(in.Subnets, func(s *model.Subnet) bool {
		return len(networks) == 0 || s.HostID != "" || model.NetworkIn(s.PortGroups.Names, networks) != ""
	})
	ranged := only(attached, func(s *model.Subnet) bool { return s.CIDR != "" })
	ready := only(ranged, func(s *model.Subnet) bool { return s.State == model.StateReady })
	defaults := only(ready, func(s *model.Subnet) bool { return s.IsDefault })

	const create = "pleiad subnet create --name NAME --portgroups NETWORK --cidr CIDR --gateway ADDRESS --dns ADDRESS --range FIRST-LAST"
	switch {
	case len(defaults) > 0:
		return done(id, fmt.Sprintf("subnet %s has the addresses %s to %s", defaults[0].Name, defaults[0].RangeStart, defaults[0].RangeEnd))
	case len(ready) > 0:
		return todo(id, "no default subnet has a range of addresses on the hosts", "pleiad subnet set-default "+ready[0].Name)
	case len(ranged) > 0:
		return blocked(id, "subnet "+ranged[0].Name+" is being created", "wait until it is READY")
	case len(attached) > 0:
		name := attached[0].Name
		return todo(id, "subnet "+name+" has no range of addresses, which cluster nodes need",
			"pleiad subnet update "+name+" --cidr CIDR --gateway ADDRESS --dns ADDRESS --range FIRST-LAST")
	case len(in.Subnets) > 0:
		return todo(id, "no host has the network of subnet "+in.Subnets[0].Name+offered(networks), create)
	}
	return todo(id, "there is no subnet"+offered(networks), create)
}

// offered names a few of the hosts' networks.
func offered(networks []string) string {
	const most = 8
	if len(networks) == 0 {
		return ""
	}
	if len(networks) > most {
		networks = append(networks[:most:most], "…")
	}
	return " (networks of the hosts: " + strings.Join(networks, ", ") + ")"
}

// nodeImages returns the node images of the type that are in a state.
func (in Installation) nodeImages(state model.State) []*model.Image {
	return only(in.Images, func(img *model.Image) bool {
		return img.State == state && img.Node != nil && (in.Type == "" || strings.EqualFold(img.Node.ClusterType, string(in.Type)))
	})
}

// runnable reports whether a host supports an image, or there is no host to tell.
func (in Installation) runnable(img *model.Image) bool {
	hosts := only(in.Hosts, takesNodes)
	return len(hosts) == 0 || slices.ContainsFunc(hosts, func(h *model.Host) bool { return in.Runs(h, img) })
}

// Image is the step that provides a node image.
func (in Installation) Image() model.SetupStep {
	const id, create = model.SetupImage, "pleiad image create FILE"
	ready, creating, refused := in.nodeImages(model.StateReady), in.nodeImages(model.StateCreating), in.nodeImages(model.StateError)
	switch usable := only(ready, in.runnable); {
	case len(usable) > 0:
		return done(id, model.Count(len(usable), "node image"))
	case len(creating) > 0:
		return blocked(id, "image "+creating[0].Name+" is being copied to the hosts", "wait until it is READY")
	case len(ready) > 0:
		img := ready[0]
		return todo(id, fmt.Sprintf("no host supports image %s (for %s, as %s); upload one for your hosts",
			img.Name, img.Node.Architecture, strings.Join(img.Formats, " or ")), create)
	case len(refused) > 0:
		return todo(id, "the hosts have refused image "+refused[0].Name, "pleiad image show "+refused[0].ID)
	}
	missing := "there is no node image"
	if in.Type != "" {
		missing += " for clusters of type " + string(in.Type)
	}
	return todo(id, missing+"; a release has one, and 'pleiad image build KIND' builds one", create)
}

// ClusterType is the step that enables the type of the cluster.
func (in Installation) ClusterType() model.SetupStep {
	const id = model.SetupClusterType
	usable := only(in.nodeImages(model.StateReady), in.runnable)
	missing := "no cluster type is enabled"
	if in.Type != "" {
		missing = fmt.Sprintf("cluster type %s is not enabled", in.Type)
	}
	for _, c := range in.Enabled {
		if in.Type != "" && c.Type != in.Type {
			continue
		}
		i := slices.IndexFunc(in.Images, func(img *model.Image) bool { return img.ID == c.ImageID })
		if i < 0 || in.runnable(in.Images[i]) {
			return done(id, fmt.Sprintf("cluster type %s is enabled", c.Type))
		}
		missing = fmt.Sprintf("cluster type %s is enabled with image %s, which no host supports", c.Type, in.Images[i].Name)
	}
	clusterType, image := cmp.Or(string(in.Type), "TYPE"), "IMAGE"
	if len(usable) > 0 {
		newest := usable[len(usable)-1]
		clusterType, image = strings.ToUpper(newest.Node.ClusterType), newest.ID
	} else if len(in.nodeImages(model.StateReady)) == 0 {
		missing += "; the first node image of a type enables it"
	}
	return todo(id, missing, "pleiad deployment enable-cluster-type --type "+clusterType+" --image-id "+image)
}
