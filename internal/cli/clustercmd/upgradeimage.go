package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/lookup"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// chooseImage returns the image that --image-id or --version names. Without either, it offers those of the cluster's type.
func (f *upgradeFlags) chooseImage(ctx context.Context, s *kit.Session, c *types.Cluster) (*types.Image, error) {
	switch {
	case f.image != "" && f.version != "":
		return nil, kit.Usagef("--image-id and --version exclude each other")
	case f.image != "":
		return nouns.Images.Find(ctx, s, f.image)
	}

	all, err := nouns.Images.ListAll(ctx, s)
	if err != nil {
		return nil, err
	}
	all = lookup.NodeImages(all, string(c.Type))
	if f.version != "" {
		return imageWithVersion(all, c, f.version)
	}

	if s.Out.Format == kit.FormatTable {
		_, _ = fmt.Fprintf(s.Env.Stderr, "Cluster %s has %s. Its type has these images: %s\n", c.Name, c.Version, imagesText(all))
	}
	if err := s.Prompt.Ask(kit.Question{Flag: "image-id", Prompt: "Node image (id or name)", Value: &f.image}); err != nil {
		return nil, err
	}
	return nouns.Images.Find(ctx, s, f.image)
}

// imageWithVersion returns the only one of the images that has a version. v1.37 also means v1.37.1.
func imageWithVersion(all []types.Image, c *types.Cluster, version string) (*types.Image, error) {
	wanted := strings.TrimPrefix(strings.ToLower(strings.TrimSpace(version)), "v")
	if wanted == "latest" && c.NewerImage == nil {
		return nil, kit.WithAction(fmt.Errorf("no image supersedes that of cluster %s, which has %s", c.Name, c.Version),
			"choose with --image-id among "+imagesText(all))
	}

	found := slices.DeleteFunc(slices.Clone(all), func(i types.Image) bool {
		if wanted == "latest" {
			return i.ID != c.NewerImage.ID
		}
		return !strings.HasPrefix(strings.TrimPrefix(i.Node.Version, "v")+".", wanted+".")
	})
	if len(found) > 1 {
		found = slices.DeleteFunc(found, func(i types.Image) bool { return i.ID == c.ImageID })
	}

	switch len(found) {
	case 0:
		return nil, kit.WithAction(fmt.Errorf("no image of type %s has the version %q", c.Type, version), "choose among "+imagesText(all))
	case 1:
		return &found[0], nil
	}
	return nil, kit.WithAction(fmt.Errorf("%d images have the version %q", len(found), version), "choose with --image-id among "+imagesText(found))
}

func imagesText(all []types.Image) string {
	return cmp.Or(kit.Joined(all, ", ", func(i types.Image) string { return kit.OneLine(i.Name + " (" + i.Node.Version + ")") }), "none")
}
