// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodePlanStale means that an object has changed, so that a plan no longer describes what applying it would do.
const CodePlanStale Code = "PlanStale"

// FileSet is the content of files that describe objects.
type FileSet struct {
	// Identifies the files from one apply to the next.
	Name string `json:"name"`
	// One object each, in JSON or YAML.
	Documents []string `json:"documents"`
	// Default: create and update the objects, and delete none.
	// Values: prune, delete, compare, forget.
	Mode FileMode `json:"mode,omitempty"`
	// Also compare the VMs of these objects with what their hosts have.
	AskHosts bool `json:"askHosts,omitempty"`
	// Count the described objects that you may delete as created by the set, so that it can prune them.
	Adopt  bool        `json:"adopt,omitempty"`
	Layout *FileLayout `json:"layout,omitempty"`
}

// FileLayout says where the documents of a set come from.
type FileLayout struct {
	// The file of each document, relative to a folder that stays the same for the set.
	Files []string `json:"files"`
	// Whether the set's name only comes from the place of its files, where other files may be at another time.
	Unnamed bool `json:"unnamed,omitempty"`
}

// Origin is where the document of an object comes from.
type Origin struct {
	// From the set's layout.
	File string `json:"file,omitempty"`
	// Tells apart sets that have the same name, and have never shared an object.
	Family string `json:"family,omitempty"`
}

// FileMode says what a plan is for.
type FileMode string

// Values of FileMode.
const (
	ModePrune   FileMode = "prune"   // also delete what the set has created and no longer describes
	ModeDelete  FileMode = "delete"  // delete the objects that the documents name
	ModeCompare FileMode = "compare" // only list the differences
	ModeForget  FileMode = "forget"  // keep the objects, and stop comparing them with files
)

// FilePlan says what applying a FileSet would do.
type FilePlan struct {
	// Digest of the changes. It stays the same as long as they do.
	ID string `json:"id"`
	// In the order in which they must be made.
	Changes []ObjectChange `json:"changes"`
	// Number of objects that match their documents.
	Unchanged int `json:"unchanged"`
	// What the set has created and no longer describes. Only with a layout, and without a mode.
	Leftovers []string      `json:"leftovers,omitempty"`
	Quotas    []QuotaChange `json:"quotas,omitempty"`
	// Only with askHosts. Applying the plan does not remove them.
	OnHosts []HostDifference `json:"onHosts,omitempty"`
	// All reasons why the plan cannot be applied.
	Problems []Remark `json:"problems,omitempty"`
	Warnings []Remark `json:"warnings,omitempty"`
}

// ObjectChange is what a plan does with one object.
type ObjectChange struct {
	Object string `json:"object"`
	// Omitted if the object does not exist.
	ObjectID string `json:"objectId,omitempty"`
	// Values: create, update, replace, delete, track, release.
	Action ChangeAction `json:"action"`
	// Index in the set's documents. Omitted for an object that has left them.
	Document *int `json:"document,omitempty"`
	// A document in JSON: the object as it is in the mode compare, and as it was last applied if it has left the set.
	Current string `json:"current,omitempty"`
	// Changes of the same stage can run side by side.
	Stage       int          `json:"stage"`
	Differences []Difference `json:"differences,omitempty"`
	Steps       []PlanStep   `json:"steps,omitempty"`
	// What has changed since the last apply, and who has changed it.
	Drift []string `json:"drift,omitempty"`
	// What changes in the set's record of the object.
	Record []string `json:"record,omitempty"`
	// Whether that changes if or how a later plan deletes it.
	DecidesDeletion bool `json:"decidesDeletion,omitempty"`
	// Whether the set adopts the object.
	Adopts bool `json:"adopts,omitempty"`
	// For an object that has left the set, that of the last apply.
	Origin Origin `json:"origin,omitzero"`
}

// ChangeAction sums up an ObjectChange.
type ChangeAction string

// Values of ChangeAction.
const (
	ActionCreate  ChangeAction = "create"
	ActionUpdate  ChangeAction = "update"
	ActionReplace ChangeAction = "replace" // delete the object and create it again
	ActionDelete  ChangeAction = "delete"
	ActionTrack   ChangeAction = "track"   // only remember the document
	ActionRelease ChangeAction = "release" // only forget the document
)

// Difference is a field in which an object differs from its document.
type Difference struct {
	// Keys that lead to the field.
	Path []string `json:"path"`
	// Value in the object.
	From string `json:"from"`
	// Value in the document.
	To string `json:"to"`
	// Whether only a new object can have another value.
	Fixed bool `json:"fixed,omitempty"`
}

// PlanStep is one operation on an object.
type PlanStep struct {
	// Digest of the step. Omitted if the step only waits.
	ID      string `json:"id,omitempty"`
	Summary string `json:"summary"`
	// Values: inPlace, create, delete, restart, rollingReplacement, dataLoss.
	Effect Effect `json:"effect"`
	// Number of nodes that are restarted or replaced.
	Nodes int `json:"nodes,omitempty"`
	// Those that the step removes.
	Differences []Difference `json:"differences,omitempty"`
	// What the step destroys. Only a plan has it.
	Losses []Loss `json:"losses,omitempty"`
	// Sentences on what stays, and on the age of the last backup.
	Notes []string `json:"notes,omitempty"`
}

// Effect is what the users of an object notice of a step.
type Effect string

// Values of Effect.
const (
	EffectInPlace            Effect = "inPlace"
	EffectCreate             Effect = "create"
	EffectDelete             Effect = "delete"
	EffectRestart            Effect = "restart"
	EffectRollingReplacement Effect = "rollingReplacement"
	EffectDataLoss           Effect = "dataLoss"
)

// QuotaChange is what a plan does to the usage of one of a project's limits.
type QuotaChange struct {
	Project string  `json:"project"`
	Key     string  `json:"key"`
	Unit    Unit    `json:"unit"`
	Before  float64 `json:"before"`
	After   float64 `json:"after"`
	Limit   float64 `json:"limit"`
}

// HostDifference is a way in which a VM on its host differs from Pleiad's record.
type HostDifference struct {
	// The VM, cluster or host in the files.
	Object   string `json:"object"`
	VM       string `json:"vm"`
	VMID     string `json:"vmId"`
	Host     string `json:"host"`
	Property string `json:"property"`
	Recorded string `json:"recorded"`
	Found    string `json:"found"`
}

// Remark is a problem or a warning in a plan.
type Remark struct {
	Object string `json:"object,omitempty"`
	// Index in the set's documents.
	Document *int   `json:"document,omitempty"`
	Field    string `json:"field,omitempty"`
	Cause    Error  `json:"cause"`
}

// StepSpec asks for the next step of an ObjectChange.
type StepSpec struct {
	Set      string `json:"set"`
	Document string `json:"document"`
	// Values: create, update, replace, delete, track, release.
	Action ChangeAction `json:"action"`
	// From the plan, and later from the previous answer.
	ObjectID string `json:"objectId,omitempty"`
	// Ids of the plan's remaining steps. Any other step is refused as stale.
	Approved []string `json:"approved,omitempty"`
	// Task of the upload that the previous answer has asked for.
	UploadTaskID string `json:"uploadTaskId,omitempty"`
	// From the plan.
	Adopts bool `json:"adopts,omitempty"`
	// From the plan.
	Origin Origin `json:"origin,omitzero"`
}

// StepResult is the step that has started.
type StepResult struct {
	// Omitted if the change is complete.
	Step     *PlanStep `json:"step,omitempty"`
	ObjectID string    `json:"objectId,omitempty"`
	// Wait for it, and ask for the next step. A step without a task asks the caller to upload the document's image.
	Task *Task `json:"task,omitempty"`
}

// FileExport describes objects as files.
type FileExport struct {
	Documents []ExportedDocument `json:"documents"`
	// Objects that files cannot describe.
	Warnings []string `json:"warnings,omitempty"`
}

// ExportedDocument describes one object.
type ExportedDocument struct {
	Kind     string `json:"kind"`
	Path     string `json:"path"`
	ObjectID string `json:"objectId"`
	YAML     string `json:"yaml"`
}
