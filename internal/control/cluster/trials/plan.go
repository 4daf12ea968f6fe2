package trials

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// plan returns a trial that the host has room for, and its project.
func (s *Service) plan(ctx context.Context, h *model.Host, spec model.HostTrialSpec) (*trial, *model.Project, error) {
	project := &model.Project{Meta: s.NewMeta("project", "trial-"+strings.ToLower(rand.Text()[:6]))}
	project.WarmFor = cmp.Or(s.tenantOf(h, spec), project.ID)

	img, err := s.chooseImage(h, spec.ImageID)
	if err != nil {
		return nil, nil, err
	}
	subnetID, err := s.chooseSubnet(project, h, spec.SubnetID)
	if err != nil {
		return nil, nil, err
	}

	t := &trial{ID: project.ID, HostID: h.ID, Type: img.Node.ClusterType, ImageID: img.ID, SubnetID: subnetID, Flavor: spec.Flavor}
	order, err := t.order(s.Core, project, h)
	if err != nil {
		return nil, nil, err
	}

	return t, project, order.Check(tasks.ForStaff(ctx))
}

// tenantOf returns the only tenant that may use a host or the chosen subnet, or "". The trial stands in for that tenant.
func (s *Service) tenantOf(h *model.Host, spec model.HostTrialSpec) string {
	var ofSubnet, occupant string
	if n, err := store.Subnets.Get(s.Store, spec.SubnetID); err == nil {
		ofSubnet = n.TenantID
	}

	d, err := store.Deployments.Get(s.Store, deployment.ID)
	isSeparated := err == nil && d.SeparateTenants && h.Facts.Isolation == model.IsolationContainer
	if u, err := ledger.HostUsages.Get(s.Store, h.ID); err == nil && isSeparated {
		occupant = u.Occupant
	}

	return cmp.Or(h.TenantID, h.UsedBy, occupant, ofSubnet)
}

func (s *Service) chooseImage(h *model.Host, id string) (*model.Image, error) {
	if id != "" {
		img, err := store.Lookup(s.Store, store.Images, id, model.CodeImageNotFound)
		if err == nil && img.Node == nil {
			err = model.Errorf(model.CodeInvalidEntity, "imageId: %s is not a node image", img.Name).WithAction("name a node image, or none")
		}

		return img, err
	}

	d, err := store.Lookup(s.Store, store.Deployments, deployment.ID, model.CodeDeploymentNotFound)
	if err != nil {
		return nil, err
	}
	for _, enabled := range d.ClusterConfigurations {
		if img, err := store.Images.Get(s.Store, enabled.ImageID); err == nil && ledger.Runs(s.Connectors, h, img) {
			return img, nil
		}
	}

	return nil, model.Errorf(model.CodeImageNotFound, "no cluster type is enabled with an image that host %s can run", h.Title()).
		WithAction("upload a node image with 'pleiad image create FILE', or name one with --image")
}

func (s *Service) chooseSubnet(p *model.Project, h *model.Host, id string) (string, error) {
	if id != "" {
		return id, nil
	}

	all, _, err := store.Subnets.List(s.Store, store.Query{})
	if err != nil {
		return "", err
	}

	for _, n := range all {
		isOnHost := slices.Contains(h.Facts.Networks, ledger.SharedNetwork(n.PortGroups.Names, h.Facts.Networks))
		isUsable := isOnHost && n.CIDR != "" && subnets.MayUse(p, n)
		if isUsable && (id == "" || n.IsDefault) {
			id = n.ID
		}
	}
	if id == "" {
		return "", model.Errorf(model.CodeNetworkNotFound, "no subnet with a range of addresses is on a network of host %s", h.Title()).
			WithAction("create one with 'pleiad subnet create'; 'pleiad host check %s' proposes some", h.Title())
	}

	return id, nil
}
