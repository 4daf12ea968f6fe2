package imagecache

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/image"

	"github.com/pleiad/pleiad/internal/model"
)

// Image is what the Engine that pulled an image said about it. The index keeps its names up to date.
type Image struct {
	image.InspectResponse
	ArchiveSize int64
}

// maxTags keeps an index small.
const maxTags = 100

// Index lists the images of a project.
type Index []*Image

// errRemoved means that an image has left the index in the meantime.
var errRemoved = errors.New("the image was removed")

// WithID returns an image, or nil.
func (all Index) WithID(id string) *Image {
	return all.first(func(img *Image) bool { return img.ID == id })
}

func (all Index) first(matches func(*Image) bool) *Image {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return nil
}

func (all Index) size() (total int64) {
	for _, img := range all {
		total += img.ArchiveSize
	}
	return total
}

// Find returns the image with a tag, a digest, or an id or its unique start. It returns nil if there is none.
func (all Index) Find(name string) *Image {
	if ref, err := Canonical(name); err == nil {
		if img := all.first(func(img *Image) bool { return img.HasName(ref) }); img != nil {
			return img
		}
	}
	start := "sha256:" + strings.TrimPrefix(name, "sha256:")
	found := slices.DeleteFunc(slices.Clone(all), func(img *Image) bool { return !strings.HasPrefix(img.ID, start) })
	if len(found) != 1 || start == "sha256:" {
		return nil
	}
	return found[0]
}

// Repository returns the images that have any tag of a name without one.
func (all Index) Repository(name string) []*Image {
	ref, err := reference.ParseNormalizedNamed(name)
	if err != nil || !reference.IsNameOnly(ref) {
		return nil
	}
	isIn := func(tag string) bool { return Matches(reference.FamiliarName(ref), tag) }
	return slices.DeleteFunc(slices.Clone(all), func(img *Image) bool { return !slices.ContainsFunc(img.RepoTags, isIn) })
}

// HasName reports whether the image has a tag or a digest, given in the form of Canonical.
func (img *Image) HasName(ref string) bool {
	return slices.Contains(img.RepoTags, ref) || slices.Contains(img.RepoDigests, ref)
}

// Canonical returns the name of an image as an Engine lists it: with either a tag or a digest.
func Canonical(name string) (string, error) {
	ref, err := reference.ParseDockerRef(name)
	if err != nil {
		return "", err
	}
	return reference.FamiliarString(ref), nil
}

// Matches reports whether a name, with or without its tag, matches a pattern such as "team/*".
func Matches(pattern, name string) bool {
	ref, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		return false
	}
	matches, _ := reference.FamiliarMatch(pattern, ref) // an invalid pattern matches nothing
	return matches
}

// Tag gives an image a tag in the form of Canonical, and takes it from any other.
func (all Index) Tag(img *Image, tag string) error {
	if len(img.RepoTags) >= maxTags && !img.HasName(tag) {
		return model.Errorf(model.CodeInvalidEntity, "an image can have at most %d tags", maxTags).WithAction("remove some with 'docker rmi'")
	}
	for _, other := range all {
		other.RepoTags = without(other.RepoTags, tag)
	}
	img.RepoTags = append(img.RepoTags, tag)
	slices.Sort(img.RepoTags)
	return nil
}

// name adds the tags and the digests of a description to its image.
func (all Index) name(described image.InspectResponse) error {
	img := all.WithID(described.ID)
	if img == nil {
		return errRemoved
	}
	for _, tag := range described.RepoTags {
		if err := all.Tag(img, tag); err != nil {
			return err
		}
	}
	for _, d := range described.RepoDigests {
		img.RepoDigests = append(without(img.RepoDigests, d), d)
	}
	return nil
}

func without(names []string, name string) []string {
	return slices.DeleteFunc(append([]string{}, names...), func(n string) bool { return n == name })
}

// Untag removes one of an image's names.
func (img *Image) Untag(ref string) {
	img.RepoTags, img.RepoDigests = without(img.RepoTags, ref), without(img.RepoDigests, ref)
}

// Remove returns the index without an image, and the lines that Docker prints for that.
func (all Index) Remove(img *Image) (_ Index, report []image.DeleteResponse) {
	for _, name := range slices.Concat(img.RepoTags, img.RepoDigests) {
		report = append(report, image.DeleteResponse{Untagged: name})
	}
	return slices.DeleteFunc(all, func(other *Image) bool { return other == img }), append(report, image.DeleteResponse{Deleted: img.ID})
}

// Summary returns the image as a list has it.
func (img *Image) Summary() image.Summary {
	s := image.Summary{ID: img.ID, RepoTags: slices.Clone(img.RepoTags), RepoDigests: slices.Clone(img.RepoDigests), Size: img.Size, SharedSize: -1, Containers: -1}
	if created, err := time.Parse(time.RFC3339Nano, img.Created); err == nil {
		s.Created = created.Unix()
	}
	if img.Config != nil {
		s.Labels = img.Config.Labels
	}
	return s
}
