package objects

import (
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindImage] = &noun[model.Image, *manifest.Image]{
		kind: "image", path: "/images", stored: store.Images,
		id: func(o *model.Image) string { return o.ID },
		key: func(v View, img *model.Image) manifest.Key {
			if img.ProjectID != "" {
				return v.keyIn(manifest.KindImage, img.ProjectID, img.Name)
			}
			return manifest.Key{Kind: manifest.KindImage, Name: img.Name}
		},
		describe: describeImage,
		align: func(_ View, _ *model.Image, want, _ *manifest.Image) error {
			want.SHA256 = strings.ToLower(want.SHA256)
			return nil
		},
		create:  func(_ View, d *manifest.Image) (*Operation, error) { return upload(d) },
		unfixed: func(img *model.Image, _ model.Difference) bool { return img.Node != nil },
		update:  updateImage,
		fault: func(img *model.Image) (string, *Operation) {
			if img.State == model.StateError {
				return "the hosts have refused the image", nil
			}
			return "", nil
		},
	}
}

func describeImage(v View, img *model.Image) *manifest.Image {
	d := manifest.Carry[manifest.Image](img)
	d.File = "images/" + img.Name
	if v.May(policy.View, System) || v.May(policy.Grant, EntityOf(manifest.KindImage, img.ID)) { // they may name users of other tenants
		d.Access = manifest.AccessOf(img.RoleBindings)
	}
	return d
}

func upload(d *manifest.Image) (*Operation, error) {
	if d.Manifest == "" {
		return nil, manifest.Errorf("file", "the image must be uploaded, but there is no file %q", model.Clip(d.File)).WithAction("name the image's file")
	}
	return (&Operation{Upload: d, Creates: true}).says("upload the image").causing(model.EffectCreate, 0), nil
}

func updateImage(_ View, img *model.Image, want *manifest.Image, changed manifest.Differences) (*Operation, error) {
	if len(changed.In("sha256")) == 0 {
		return nil, nil
	}
	op, err := upload(want)
	if err != nil {
		return nil, err
	}
	return op.says("upload the image, and keep the earlier one as %s", model.SupersededName(img.Name, img.ID)).removing(changed.In("sha256")), nil
}
