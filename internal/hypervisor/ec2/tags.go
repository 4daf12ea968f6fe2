package ec2

import (
	"regexp"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
)

// Keys of our tags. The guide's IAM policy names hostTag and routesTag.
const (
	hostTag, useTag, idTag, ownerTag, nameTag = "pleiad-host", "pleiad-use", "pleiad-id", "pleiad-owner", "Name"
	// routesTag is what an operator puts on the route tables that we may change.
	routesTag = "pleiad-routes"
)

// use says what an object is for. Backups copy the tags of a volume to their snapshots, so no snapshot of
// ours has the use of a volume.
type use string

const (
	useVM, useDisk, useGroup    use = "vm", "disk", "group"
	useImage, useCopy, useBlank use = "image", "copy", "blank"
)

// mark is what our tags say about an object.
type mark struct {
	use             use
	id, owner, name string
}

func tagValue(tags []types.Tag, key string) string {
	for _, t := range tags {
		if aws.ToString(t.Key) == key {
			return aws.ToString(t.Value)
		}
	}
	return ""
}

func markOf(tags []types.Tag) mark {
	return mark{use(tagValue(tags, useTag)), tagValue(tags, idTag), tagValue(tags, ownerTag), tagValue(tags, nameTag)}
}

// place is the value of hostTag.
func (s settings) place() string { return s.vpc + "/" + s.zone }

func (s settings) tags(m mark) (tags []types.Tag) {
	for _, pair := range [][2]string{{hostTag, s.place()}, {useTag, string(m.use)}, {idTag, m.id}, {ownerTag, m.owner}, {nameTag, m.name}} {
		if pair[1] != "" {
			tags = append(tags, types.Tag{Key: &pair[0], Value: new(tagText(pair[1]))})
		}
	}
	return tags
}

// notInTags matches the characters that some of Amazon's APIs refuse in tags.
var notInTags = regexp.MustCompile(`[^\pL\pN _.:/=+@-]`)

func tagText(text string) string {
	const limit = 255
	allowed := []rune(notInTags.ReplaceAllString(text, "_"))
	return string(allowed[:min(len(allowed), limit)])
}

// tagging returns the tags for the objects that a request creates.
func (s settings) tagging(m mark, objects ...types.ResourceType) (all []types.TagSpecification) {
	for _, object := range objects {
		all = append(all, types.TagSpecification{ResourceType: object, Tags: s.tags(m)})
	}
	return all
}

func filter(name string, values ...string) types.Filter {
	return types.Filter{Name: &name, Values: values}
}

// anyID selects the objects with any ID.
const anyID = "*"

// ours returns the filters for this host's objects with an ID and one of the uses.
func (s settings) ours(id string, uses ...use) []types.Filter {
	byUse := filter("tag:" + useTag)
	for _, u := range uses {
		byUse.Values = append(byUse.Values, string(u))
	}
	filters := []types.Filter{filter("tag:"+hostTag, s.place()), byUse}
	if id != anyID {
		filters = append(filters, filter("tag:"+idTag, id))
	}
	return filters
}
