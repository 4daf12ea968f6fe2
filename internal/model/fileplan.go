package model

// CodePlanStale means that an object has changed, so that a plan no longer describes what applying it would do.
const CodePlanStale Code = "PlanStale"

// ConditionMatchesFiles says whether an object is as its document was last applied. It is added to answers, and never stored.
const ConditionMatchesFiles = "MatchesFiles"

// FileSet is the content of files that describe objects.
type FileSet struct {
	Name      string   `json:"name" minLength:"1" maxLength:"63" doc:"Identifies the files from one apply to the next."`
	Documents []string `json:"documents" maxItems:"10000" doc:"One object each, in JSON or YAML."`
	Mode      FileMode `json:"mode,omitempty" enum:"prune,delete,compare,forget" doc:"Default: create and update the objects, and delete none."`
	AskHosts  bool     `json:"askHosts,omitempty" doc:"Also compare the VMs of these objects with what their hosts have."`
	Adopt     bool     `json:"adopt,omitempty" doc:"Count the described objects that you may delete as created by the set, so that it can prune them."`

	Layout *FileLayout `json:"layout,omitempty"`
}

// FileLayout says where the documents of a set come from.
type FileLayout struct {
	Files   []string `json:"files" maxItems:"10000" doc:"The file of each document, relative to a folder that stays the same for the set."`
	Unnamed bool     `json:"unnamed,omitempty" doc:"Whether the set's name only comes from the place of its files, where other files may be at another time."`
}

// Origin is where the document of an object comes from.
type Origin struct {
	File   string `json:"file,omitempty" maxLength:"4096" doc:"From the set's layout."`
	Family string `json:"family,omitempty" maxLength:"64" doc:"Tells apart sets that have the same name, and have never shared an object."`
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
	ID        string           `json:"id" doc:"Digest of the changes. It stays the same as long as they do."`
	Changes   []ObjectChange   `json:"changes" doc:"In the order in which they must be made."`
	Unchanged int              `json:"unchanged" doc:"Number of objects that match their documents."`
	Leftovers []string         `json:"leftovers,omitempty" doc:"What the set has created and no longer describes. Only with a layout, and without a mode."`
	Quotas    []QuotaChange    `json:"quotas,omitempty"`
	OnHosts   []HostDifference `json:"onHosts,omitempty" doc:"Only with askHosts. Applying the plan does not remove them."`
	Problems  []Remark         `json:"problems,omitempty" doc:"All reasons why the plan cannot be applied."`
	Warnings  []Remark         `json:"warnings,omitempty"`
}

// ObjectChange is what a plan does with one object.
type ObjectChange struct {
	Object      string       `json:"object" example:"cluster acme/web/shop"`
	ObjectID    string       `json:"objectId,omitempty" doc:"Omitted if the object does not exist."`
	Action      ChangeAction `json:"action" enum:"create,update,replace,delete,track,release"`
	Document    *int         `json:"document,omitempty" doc:"Index in the set's documents. Omitted for an object that has left them."`
	Current     string       `json:"current,omitempty" doc:"A document in JSON: the object as it is in the mode compare, and as it was last applied if it has left the set."`
	Stage       int          `json:"stage" doc:"Changes of the same stage can run side by side."`
	Differences []Difference `json:"differences,omitempty"`
	Steps       []PlanStep   `json:"steps,omitempty"`
	Drift       []string     `json:"drift,omitempty" doc:"What has changed since the last apply, and who has changed it."`

	Record          []string `json:"record,omitempty" doc:"What changes in the set's record of the object."`
	DecidesDeletion bool     `json:"decidesDeletion,omitempty" doc:"Whether that changes if or how a later plan deletes it."`
	Adopts          bool     `json:"adopts,omitempty" doc:"Whether the set adopts the object."`

	Origin Origin `json:"origin,omitzero" doc:"For an object that has left the set, that of the last apply."`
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
	Path  []string `json:"path" doc:"Keys that lead to the field."`
	From  string   `json:"from" doc:"Value in the object."`
	To    string   `json:"to" doc:"Value in the document."`
	Fixed bool     `json:"fixed,omitempty" doc:"Whether only a new object can have another value."`
}

// PlanStep is one operation on an object.
type PlanStep struct {
	ID          string       `json:"id,omitempty" doc:"Digest of the step. Omitted if the step only waits."`
	Summary     string       `json:"summary" example:"add 2 nodes to pool batch"`
	Effect      Effect       `json:"effect" enum:"inPlace,create,delete,restart,rollingReplacement,dataLoss"`
	Nodes       int          `json:"nodes,omitempty" doc:"Number of nodes that are restarted or replaced."`
	Differences []Difference `json:"differences,omitempty" doc:"Those that the step removes."`

	Losses []Loss   `json:"losses,omitempty" doc:"What the step destroys. Only a plan has it."`
	Notes  []string `json:"notes,omitempty" doc:"Sentences on what stays, and on the age of the last backup."`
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
	Project string  `json:"project" example:"acme/web"`
	Key     string  `json:"key"`
	Unit    Unit    `json:"unit"`
	Before  float64 `json:"before"`
	After   float64 `json:"after"`
	Limit   float64 `json:"limit"`
}

// HostDifference is a way in which a VM on its host differs from Pleiad's record.
type HostDifference struct {
	Object   string `json:"object" doc:"The VM, cluster or host in the files."`
	VM       string `json:"vm"`
	VMID     string `json:"vmId"`
	Host     string `json:"host"`
	Property string `json:"property" example:"memory"`
	Recorded string `json:"recorded"`
	Found    string `json:"found"`
}

// Remark is a problem or a warning in a plan.
type Remark struct {
	Object   string `json:"object,omitempty"`
	Document *int   `json:"document,omitempty" doc:"Index in the set's documents."`
	Field    string `json:"field,omitempty" example:"pools.batch.flavor"`
	Cause    Error  `json:"cause"`
}

// StepSpec asks for the next step of an ObjectChange.
type StepSpec struct {
	Set          string       `json:"set" minLength:"1" maxLength:"63"`
	Document     string       `json:"document"`
	Action       ChangeAction `json:"action" enum:"create,update,replace,delete,track,release"`
	ObjectID     string       `json:"objectId,omitempty" maxLength:"64" doc:"From the plan, and later from the previous answer."`
	Approved     []string     `json:"approved,omitempty" maxItems:"1000" doc:"Ids of the plan's remaining steps. Any other step is refused as stale."`
	UploadTaskID string       `json:"uploadTaskId,omitempty" maxLength:"64" doc:"Task of the upload that the previous answer has asked for."`
	Adopts       bool         `json:"adopts,omitempty" doc:"From the plan."`

	Origin Origin `json:"origin,omitzero" doc:"From the plan."`
}

// StepResult is the step that has started.
type StepResult struct {
	Step     *PlanStep `json:"step,omitempty" doc:"Omitted if the change is complete."`
	ObjectID string    `json:"objectId,omitempty"`
	Task     *Task     `json:"task,omitempty" doc:"Wait for it, and ask for the next step. A step without a task asks the caller to upload the document's image."`
}

// FileExport describes objects as files.
type FileExport struct {
	Documents []ExportedDocument `json:"documents"`
	Warnings  []string           `json:"warnings,omitempty" doc:"Objects that files cannot describe."`
}

// ExportedDocument describes one object.
type ExportedDocument struct {
	Kind     string `json:"kind" example:"Cluster"`
	Path     string `json:"path" example:"acme/web/shop"`
	ObjectID string `json:"objectId"`
	YAML     string `json:"yaml"`
}
