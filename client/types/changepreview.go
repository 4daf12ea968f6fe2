// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ChangeRequest is a request to the API, described for a preview.
type ChangeRequest struct {
	// Values: POST, PUT, PATCH, DELETE.
	Method string `json:"method"`
	// Path with its query.
	Path string         `json:"path"`
	Body map[string]any `json:"body,omitempty"`
}

// ChangePreview says what a request would destroy if it were sent now.
type ChangePreview struct {
	// TENANT/PROJECT that has what is lost, if that is one project.
	Project string `json:"project,omitempty"`
	// Empty if the request destroys nothing, or would be refused.
	Losses []Loss `json:"losses"`
	// Sentences on what stays, and on the age of the last backup.
	Notes []string `json:"notes,omitempty"`
	// Start of the newest backup of the cluster that loses data, in milliseconds since the Unix epoch.
	LastBackupTime int64 `json:"lastBackupTime,omitempty"`
	// Why the request would be refused.
	Refusal *Error `json:"refusal,omitempty"`
}

// LosesData reports whether more than root disks and replicas are at stake.
func (p *ChangePreview) LosesData() bool {
	for _, l := range p.Losses {
		if l.Data {
			return true
		}
	}
	return false
}

// Loss is something that a request destroys.
type Loss struct {
	Text string `json:"text"`
	// Whether it may be the only copy of something that was meant to last. The root disks of nodes are not.
	Data bool `json:"data,omitempty"`
	// The first 100 objects.
	Objects []Entity `json:"objects,omitempty"`
}
