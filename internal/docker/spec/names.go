package spec

import (
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	maxName = 255
	// maxLabels is the size of an object's labels in bytes.
	maxLabels = 64 << 10
)

var (
	namePattern  = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`)
	notInVMNames = regexp.MustCompile(`[^a-z0-9]+`)
	fullID       = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// CheckName validates the name of a container, a volume, a network or a host.
func CheckName(noun, name string) error {
	if len(name) > maxName || !namePattern.MatchString(name) {
		return Invalid("invalid %s name %q: it must have 1 to %d letters, digits, dots, hyphens and underscores, and start with a letter or a digit",
			noun, model.Clip(name), maxName)
	}
	return nil
}

// CheckLabels refuses labels that would take too much room in the store.
func CheckLabels(labels map[string]string) error {
	size := 0
	for name, value := range labels {
		size += len(name) + len(value)
	}
	if size > maxLabels {
		return Invalid("labels must have at most %d bytes in total (was %d)", maxLabels, size)
	}
	return nil
}

// PleiadName returns the name of the VM or the disk for one of Docker's names, which allow more characters.
func PleiadName(name string) string {
	name = notInVMNames.ReplaceAllString(strings.ToLower(name), "-")
	if name[0] < 'a' {
		name = "x" + name
	}
	return strings.TrimRight(name[:min(len(name), model.NameLimit)], "-")
}

// IsID reports whether a text has the form of Docker's ids.
func IsID(text string) bool { return fullID.MatchString(text) }

// Invalid returns the error for a request that is wrong in itself.
func Invalid(format string, args ...any) *model.Error {
	return model.Errorf(model.CodeInvalidEntity, format, args...)
}

// Unsupported returns the error for a feature of Docker that the endpoint does not have.
func Unsupported(feature, reason, instead string) *model.Error {
	return model.Errorf(model.CodeUnsupported, "%s is not supported, because %s", feature, reason).WithAction("%s", instead)
}

// Conflict returns the error for a request that the present state does not allow.
func Conflict(format string, args ...any) *model.Error {
	return model.Errorf(model.CodeStateError, format, args...)
}

// NotFound returns the error for an object that the project does not have. Scripts look for Docker's wording.
func NotFound(noun, name string) *model.Error {
	return model.Errorf(model.CodeNotFound, "No such %s: %s", noun, model.ClipBytes(model.Printable(name), maxName))
}
