// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Meta holds the fields that all objects have.
type Meta struct {
	// Unique id, assigned by the server.
	ID string `json:"id"`
	// Type of the object.
	Kind string `json:"kind"`
	// URL of the object.
	SelfLink string   `json:"selfLink,omitempty"`
	Name     string   `json:"name,omitempty"`
	Tags     []string `json:"tags,omitempty"`
	// Milliseconds since the Unix epoch.
	CreatedTime int64 `json:"createdTime,omitempty"`
	// What is wrong with the object, and what to do about it.
	Warnings []string `json:"warnings,omitempty"`
	// Changes with the settings of the object, but not with its health or usage. Omitted if it has no settings that can change.
	ResourceVersion string `json:"resourceVersion,omitempty"`
}

// Warned is an object that can have warnings.
type Warned interface{ AllWarnings() []string }

// AllWarnings implements Warned.
func (m Meta) AllWarnings() []string { return m.Warnings }

// Condition is one observed property of an object, in the form of a Kubernetes condition.
type Condition struct {
	Type string `json:"type"`
	// Values: True, False, Unknown.
	Status string `json:"status"`
	// One word for programs.
	Reason string `json:"reason,omitempty"`
	// A sentence for people.
	Message string `json:"message,omitempty"`
	// What a user can do about a problem, or what Pleiad does about it.
	Action string `json:"action,omitempty"`
	// When the status last changed, milliseconds since the Unix epoch.
	Time int64 `json:"time"`
	// Id of the VM that checks the condition. It is omitted if the server does.
	ObserverID string `json:"observerId,omitempty"`
	// When the status was last confirmed, milliseconds since the Unix epoch.
	ObservedTime int64 `json:"observedTime,omitempty"`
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
