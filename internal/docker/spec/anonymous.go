package spec

import (
	"fmt"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"

	"github.com/pleiad/pleiad/internal/model"
)

// composeLabel is on each container of Compose, which passes the anonymous volumes of a container on to its successor,
// and then removes the container.
const composeLabel = "com.docker.compose.project"

// Inherit gives the container the anonymous volumes of others that its request names. hasDisk is false for one that
// is only on the machine of its container.
func (o *Order) Inherit(hasDisk func(name string) bool) error {
	c := &o.Container
	_, isCompose := c.Labels[composeLabel]

	for _, m := range o.passed {
		switch target := model.Clip(m.Target); {
		case slices.Contains(c.Volumes, m.Source):
		case hasDisk(m.Source):
			c.Keep(m.Source, isCompose)
		case isCompose:
			return Conflict("the anonymous volume at %s is on the machine of the old container, and would be lost with it", target).
				WithAction("save its files with 'docker compose cp', run 'docker compose up --renew-anon-volumes', and copy them back")
		default:
			o.Warnings = append(o.Warnings, fmt.Sprintf("the anonymous volume at %s has no disk, and starts empty", target))
		}
	}

	if len(c.Volumes) > model.MaxNodeVolumes {
		return Invalid("a container can have at most %d volumes (was %d)", model.MaxNodeVolumes, len(c.Volumes))
	}
	return nil
}

// NewAnonymous returns those of a container's mounts for which its Engine has made up a volume.
func (o *Order) NewAnonymous(all []container.MountPoint) []container.MountPoint {
	return slices.DeleteFunc(slices.Clone(all), func(m container.MountPoint) bool {
		isPassed := slices.ContainsFunc(o.passed, func(p mount.Mount) bool { return p.Source == m.Name })
		return m.Type != mount.TypeVolume || !IsID(m.Name) || isPassed
	})
}

// Keep adds a volume that has a disk. With own, it goes with the container on request.
func (c *Container) Keep(name string, own bool) {
	c.Volumes = slices.Sorted(slices.Values(append(slices.Clone(c.Volumes), name)))
	if own {
		c.Anonymous = append(slices.Clone(c.Anonymous), name)
	}
}

// Drop undoes Keep.
func (c *Container) Drop(name string) {
	is := func(other string) bool { return other == name }
	c.Volumes, c.Anonymous = slices.DeleteFunc(slices.Clone(c.Volumes), is), slices.DeleteFunc(slices.Clone(c.Anonymous), is)
}
