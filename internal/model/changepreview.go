package model

// ChangeRequest is a request to the API, described for a preview.
type ChangeRequest struct {
	Method string         `json:"method" enum:"POST,PUT,PATCH,DELETE"`
	Path   string         `json:"path" maxLength:"2048" doc:"Path with its query." example:"/v1/clusters/ID?volumes=delete"`
	Body   map[string]any `json:"body,omitempty"`
}

// ChangePreview says what a request would destroy if it were sent now.
type ChangePreview struct {
	Project string   `json:"project,omitempty" doc:"TENANT/PROJECT that has what is lost, if that is one project."`
	Losses  []Loss   `json:"losses" doc:"Empty if the request destroys nothing, or would be refused."`
	Notes   []string `json:"notes,omitempty" doc:"Sentences on what stays, and on the age of the last backup."`
	// LastBackupTime repeats a note for programs.
	LastBackupTime int64  `json:"lastBackupTime,omitempty" doc:"Start of the newest backup of the cluster that loses data, in milliseconds since the Unix epoch."`
	Refusal        *Error `json:"refusal,omitempty" doc:"Why the request would be refused."`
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
	Text    string   `json:"text" example:"2 data disks (40 GB): db/db-server-1, db/db-server-2"`
	Data    bool     `json:"data,omitempty" doc:"Whether it may be the only copy of something that was meant to last. The root disks of nodes are not."`
	Objects []Entity `json:"objects,omitempty" doc:"The first 100 objects."`
}
