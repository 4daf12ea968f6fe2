package docker

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/image"

	"github.com/pleiad/pleiad/internal/docker/imagecache"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
)

func findImage(q *request, name string) (*imagecache.Image, error) {
	index, err := q.images.Index(q.projectID)
	if err != nil {
		return nil, err
	}
	return imageIn(index, name)
}

func imageIn(index imagecache.Index, name string) (*imagecache.Image, error) {
	if img := index.Find(name); img != nil {
		return img, nil
	}
	ref, _ := imagecache.Canonical(name)
	return nil, spec.NotFound("image", cmp.Or(ref, name))
}

func listImages(_ context.Context, q *request) error {
	f, err1 := q.filters("reference", "dangling", "label")
	index, err2 := q.images.Index(q.projectID)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	all, users := []image.Summary{}, created(q.Store, q.projectID)
	for _, img := range index {
		s := img.Summary()
		isOther := func(name string) bool {
			return !f.Any("reference", func(pattern string) bool { return imagecache.Matches(pattern, name) })
		}
		s.RepoTags, s.RepoDigests = slices.DeleteFunc(s.RepoTags, isOther), slices.DeleteFunc(s.RepoDigests, isOther)
		s.Containers = int64(len(usersOfImage(users, img)))
		isNamed := len(f["reference"]) == 0 || len(s.RepoTags)+len(s.RepoDigests) > 0
		if isNamed && f.Flag("dangling", len(img.RepoTags) == 0) && f.HasLabels(s.Labels) {
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b image.Summary) int { return cmp.Compare(b.Created, a.Created) })
	return q.answer(http.StatusOK, all)
}

func usersOfImage(all []spec.Member, img *imagecache.Image) []spec.Member {
	return slices.DeleteFunc(slices.Clone(all), func(m spec.Member) bool { return m.ImageID != img.ID })
}

func inspectImage(_ context.Context, q *request) error {
	img, err := findImage(q, q.name)
	if err != nil {
		return err
	}
	return q.answer(http.StatusOK, img.InspectResponse)
}

func tagImage(_ context.Context, q *request) error {
	asked := strings.TrimSuffix(q.query.Get("repo")+":"+q.query.Get("tag"), ":")
	tag, err := imagecache.Canonical(asked)
	if err != nil || strings.Contains(tag, "@") {
		return spec.Invalid("invalid reference format: %q must look like NAME or NAME:TAG, with a name in lower case", model.Clip(asked))
	}
	err = q.images.Change(q.projectID, func(index imagecache.Index) (imagecache.Index, error) {
		img, err := imageIn(index, q.name)
		if err != nil {
			return nil, err
		}
		return index, index.Tag(img, tag)
	})
	if err != nil {
		return err
	}
	return q.answer(http.StatusCreated, nil)
}

// removeImage follows the Engine's rules, although containers have their own copies of images.
func removeImage(_ context.Context, q *request) error {
	var report []image.DeleteResponse
	err := q.images.Change(q.projectID, func(index imagecache.Index) (imagecache.Index, error) {
		img, err := imageIn(index, q.name)
		if err != nil {
			return nil, err
		}
		ref, _ := imagecache.Canonical(q.name)
		otherTags := slices.DeleteFunc(slices.Clone(img.RepoTags), func(tag string) bool { return tag == ref })
		switch users := usersOfImage(created(q.Store, q.projectID), img); {
		case img.HasName(ref) && len(otherTags) > 0:
			img.Untag(ref)
			report = []image.DeleteResponse{{Untagged: ref}}
			return index, nil
		case q.flag("force"):
		case len(otherTags) > 1:
			return nil, spec.Conflict("conflict: image %s has several tags", q.name).WithAction("remove them one by one, or use --force")
		case len(users) > 0:
			return nil, spec.Conflict("conflict: image %s is being used by container %s", q.name, users[0].Name).WithAction("remove that container, or use --force")
		}
		index, report = index.Remove(img)
		return index, nil
	})
	if err != nil {
		return err
	}
	return q.answer(http.StatusOK, report)
}

func pruneImages(_ context.Context, q *request) error {
	f, prunable, err := pruneFilter(q, "dangling")
	if err != nil {
		return err
	}
	var report image.PruneReport
	onlyUntagged, users := f.Flag("dangling", true), created(q.Store, q.projectID)
	err = q.images.Change(q.projectID, func(index imagecache.Index) (imagecache.Index, error) {
		for _, img := range slices.Clone(index) {
			s := img.Summary()
			if onlyUntagged && len(img.RepoTags) > 0 || len(usersOfImage(users, img)) > 0 || !prunable(s.Labels, s.Created*1000) {
				continue
			}
			var lines []image.DeleteResponse
			index, lines = index.Remove(img)
			report.ImagesDeleted, report.SpaceReclaimed = append(report.ImagesDeleted, lines...), report.SpaceReclaimed+uint64(img.ArchiveSize)
		}
		return index, nil
	})
	if err != nil {
		return err
	}
	return q.answer(http.StatusOK, report)
}
