package model

const (
	maxTag = 64
	// MaxTags is how many tags a VM can have.
	MaxTags = 100
)

// ValidateTags validates the tags of a VM or disk.
func ValidateTags(tags []string) error {
	for i, t := range tags {
		if t == "" || len(t) > maxTag {
			return Errorf(CodeInvalidEntity, "tags[%d] must have 1 to %d characters (was %d)", i, maxTag, len(t))
		}
	}
	return nil
}
