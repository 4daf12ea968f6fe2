// Package applied stores the document that was last applied to each object, and how the object has drifted from it.
package applied

import (
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

// Record is what was last applied to an object.
type Record struct {
	// ID is the folded key of the document.
	ID     string       `json:"id"`
	Object model.Entity `json:"object"`
	// TenantID and ProjectID decide who manages the record once the object is gone.
	TenantID  string `json:"tenantId,omitempty"`
	ProjectID string `json:"projectId,omitempty"`
	// Document is JSON without the values of secrets.
	Document string `json:"document"`
	// Set has applied the document. Only that set prunes the object, and only if it is also the Creator.
	Set     string `json:"set"`
	Creator string `json:"creator,omitempty"`
	User    string `json:"user"`
	Time    int64  `json:"time"`
	// Origin is zero if the client has not passed it on from the plan.
	Origin model.Origin `json:"origin,omitzero"`
	// Unfinished is set from the first operation of an apply until the object matches.
	Unfinished bool  `json:"unfinished,omitempty"`
	Drift      Drift `json:"drift,omitzero"`
}

// Drift is what has happened to an object since its document was applied.
type Drift struct {
	Changes []Change `json:"changes,omitempty"`
	// Gone is set if the object no longer has the document's name. That is then the only change.
	Gone bool `json:"gone,omitempty"`
	// Time is when Changes last became empty, or ceased to be.
	Time int64 `json:"time,omitempty"`
	// Seen is when the last task started or ended whose effect Changes includes.
	Seen int64 `json:"seen,omitempty"`
}

// Change is one way in which an object differs from its document.
type Change struct {
	Text string `json:"text"`
	// Users has who made the change. It has several if their tasks came between the same two comparisons.
	Users []string `json:"users,omitempty"`
	Time  int64    `json:"time"`
}

// Records has one object for each applied document.
var Records = store.NewCollection("applied", store.Schema[Record]{
	ID: func(r *Record) string { return r.ID },
	Index: map[string]func(*Record) []string{
		"set":       func(r *Record) []string { return []string{r.Set} },
		"objectId":  func(r *Record) []string { return []string{r.Object.ID} },
		"projectId": func(r *Record) []string { return []string{r.ProjectID} },
	},
})

// To returns the records of an object. Only the deployment has several as a rule, because it has the cluster types.
func To(from store.Reader, objectID string) []*Record {
	all, _, _ := Records.List(from, store.Query{Index: "objectId", Value: objectID}) // fails only for an unknown index
	return all
}

// Decode returns the record's document.
func (r *Record) Decode() (manifest.Document, error) { return manifest.DecodeStored(r.Document) }
