package lxd

import (
	"context"
	"net/http"
	"slices"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// unpackingPools are the drivers of pools that keep an unpacked copy of each image and
// clone it for every instance. Other pools unpack the image for every instance.
var unpackingPools = []string{"btrfs", "ceph", "lvm", "zfs"}

// unpack makes the host unpack a new image in its pools. LXD otherwise does that when it
// creates the first instance, and a user who waits for a cluster would wait seconds
// longer. LXD has no request for it, so unpack creates an instance and deletes it. It
// ignores errors: the first VM will unpack the image, or report why it cannot.
func unpack(ctx context.Context, c *lxdapi.Client, imageType, imageID, fingerprint string) {
	pools, err := storagePools(ctx, c)
	if err != nil {
		return
	}
	name := "pleiad-unpack-" + imageID[:min(len(imageID), 36)]
	path := lxdapi.Path("instances", name)
	for _, p := range pools {
		if !slices.Contains(unpackingPools, p.Driver) || ctx.Err() != nil {
			continue
		}
		_, _ = c.Do(ctx, http.MethodDelete, path, nil) // left by an interrupted call
		post := lxdapi.NewInstance{Name: name, Type: imageType}
		post.Source = lxdapi.InstanceSource{Type: "image", Fingerprint: fingerprint}
		post.Profiles = []string{}
		post.Description = "temporary, unpacks an image"
		post.Devices = lxdapi.Devices{"root": {"type": "disk", "path": "/", "pool": p.Name}}
		_, _ = c.Do(ctx, http.MethodPost, lxdapi.Path("instances"), post)
		_, _ = c.Do(ctx, http.MethodDelete, path, nil)
	}
}
