package model

import (
	"regexp"
	"strconv"
)

// Meta holds the fields that all objects have.
type Meta struct {
	ID       string   `json:"id" doc:"Unique id, assigned by the server."`
	Kind     string   `json:"kind" doc:"Type of the object."`
	SelfLink string   `json:"selfLink,omitempty" doc:"URL of the object."`
	Name     string   `json:"name,omitempty"`
	Tags     []string `json:"tags,omitempty"`
	// CreatedTime is not in Photon's API.
	CreatedTime int64 `json:"createdTime,omitempty" doc:"Milliseconds since the Unix epoch."`
	// Warnings are computed for each answer, and never stored.
	Warnings []string `json:"warnings,omitempty" doc:"What is wrong with the object, and what to do about it."`
	// ResourceVersion is computed for each answer, and never stored.
	ResourceVersion string `json:"resourceVersion,omitempty" doc:"Changes with the settings of the object, but not with its health or usage. Omitted if it has no settings that can change."`
}

// Warned is an object that can have warnings.
type Warned interface{ AllWarnings() []string }

// AllWarnings implements Warned.
func (m Meta) AllWarnings() []string { return m.Warnings }

// NameLimit is the maximum length of an object's name, in characters.
const NameLimit = 63

var imageNamePattern = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9._-]*$`)

var namePattern = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9-]*$`)

// ValidateName checks a name by Photon's rule: a letter, then letters, digits and hyphens,
// at most NameLimit characters. Errors start with field.
func ValidateName(field, name string) error {
	if len(name) == 0 || len(name) > NameLimit || !namePattern.MatchString(name) {
		shown := name
		if len(shown) > NameLimit {
			shown = shown[:NameLimit] + "…"
		}
		return Errorf(CodeInvalidEntity,
			"%s must be 1 to %d characters, start with a letter and contain only letters, digits and hyphens (was %s)",
			field, NameLimit, strconv.Quote(shown))
	}
	return nil
}

// ValidateImageName checks an image's name. Photon's clients name images after their files,
// so dots and underscores are also allowed.
func ValidateImageName(name string) error {
	if len(name) == 0 || len(name) > NameLimit || !imageNamePattern.MatchString(name) {
		return Errorf(CodeInvalidEntity,
			"name must be 1 to %d characters, start with a letter or digit and contain only letters, digits, dots, underscores and hyphens (was %s)",
			NameLimit, strconv.Quote(name[:min(len(name), NameLimit)]))
	}
	return nil
}

// Condition is one observed property of an object, in the form of a Kubernetes condition.
type Condition struct {
	Type    string `json:"type" example:"Ready"`
	Status  string `json:"status" enum:"True,False,Unknown"`
	Reason  string `json:"reason,omitempty" doc:"One word for programs."`
	Message string `json:"message,omitempty" doc:"A sentence for people."`
	Action  string `json:"action,omitempty" doc:"What a user can do about a problem, or what Pleiad does about it."`
	// Time is when Status last changed.
	Time int64 `json:"time" doc:"When the status last changed, milliseconds since the Unix epoch."`
	// ObserverID is the node that keeps checking the condition. It reports only changes, so its
	// heartbeats confirm the last result.
	ObserverID string `json:"observerId,omitempty" doc:"Id of the VM that checks the condition. It is omitted if the server does."`
	// ObservedTime is set when the condition is read. Storing it would cost a write for each check.
	ObservedTime int64 `json:"observedTime,omitempty" doc:"When the status was last confirmed, milliseconds since the Unix epoch."`
}

// ConditionOf returns the condition of the given type, or the zero Condition if there is
// none.
func ConditionOf(conditions []Condition, kind string) Condition {
	for _, c := range conditions {
		if c.Type == kind {
			return c
		}
	}
	return Condition{}
}

// WithoutCondition returns the conditions that have another type.
func WithoutCondition(conditions []Condition, kind string) (others []Condition) {
	for _, c := range conditions {
		if c.Type != kind {
			others = append(others, c)
		}
	}
	return others
}

// SetCondition returns conditions with c added or replaced. If the status is unchanged, the
// condition keeps its time.
func SetCondition(conditions []Condition, c Condition) []Condition {
	out := make([]Condition, 0, len(conditions)+1)
	for _, old := range conditions {
		if old.Type != c.Type {
			out = append(out, old)
			continue
		}
		if old.Status == c.Status {
			c.Time = old.Time
		}
	}
	return append(out, c)
}
