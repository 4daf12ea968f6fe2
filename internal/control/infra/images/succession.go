package images

import (
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// succeed gives a new node image its name for itself: earlier uploads of that name get a part of their id
// added. Refusing the name would break scripts that upload under one name again and again. The warnings say
// what has changed, and what has not.
func succeed(tx *store.Tx, img *model.Image) (warnings []model.Error, _ error) {
	if img.Node == nil {
		return nil, nil
	}
	namesakes, _, err := store.Images.List(tx, store.Query{Index: "name", Value: img.Name})
	if err != nil {
		return nil, err
	}
	for _, old := range namesakes {
		if old.ProjectID != "" { // a tenant has named it
			continue
		}
		old.Name = model.SupersededName(old.Name, old.ID)
		if err := store.Images.Put(tx, old); err != nil {
			return nil, err
		}
		warnings = append(warnings, *model.Errorf(model.CodeNameTaken, "the earlier image %s is now named %s", img.Name, old.Name))
	}
	unused, err := unusedWarnings(tx, img)
	return append(warnings, unused...), err
}

// unusedWarnings says why new clusters will not start from a new image.
func unusedWarnings(tx *store.Tx, img *model.Image) ([]model.Error, error) {
	dep, err := store.Deployments.Get(tx, deployment.ID)
	if err != nil {
		return nil, err
	}
	t := model.ClusterTypeOf(img.Node.ClusterType)
	cause := fmt.Sprintf("the type %s is disabled", t)
	if i := slices.IndexFunc(dep.ClusterConfigurations, func(c model.ClusterConfiguration) bool { return c.Type == t }); i >= 0 {
		used, err := store.Images.Get(tx, dep.ClusterConfigurations[i].ImageID)
		if err != nil {
			return nil, store.IgnoreNotFound(err)
		}
		cause = fmt.Sprintf("new %s clusters still use the image %s", t, used.Name)
	} else if !slices.Contains(dep.DisabledClusterTypes, t) {
		return nil, nil
	}
	return []model.Error{*model.Errorf(model.CodeClusterTypeNotConfigured, "%s", cause).
		WithAction("switch to this image with 'pleiad deployment enable-cluster-type --type %s --image-id %s'", t, img.Name)}, nil
}
