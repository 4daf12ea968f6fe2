package kind

import "github.com/pleiad/pleiad/internal/model"

// StepUpdateNodes is the operation of Decision.Progress that reports on new settings.
const StepUpdateNodes = "UPDATE_NODES"

// Fitter is a Kind with settings that depend on the size of its nodes.
type Fitter interface {
	// Fit returns an error if a node of this size cannot work with the cluster's value of one of the settings.
	Fit(c *model.Cluster, settings []model.ClusterSetting, node NodeSpec, size model.Capacity) error
}

// Operable is a Kind with data disks, actions or logins. Its decisions carry out changes of
// these, and its Operator follows them.
type Operable interface {
	Operator() Operator
}

// Operator answers the controller's questions about the changes that users make to a running cluster.
type Operator interface {
	// PlanAction returns the node that can run one of the kind's actions now. nodeID is the user's choice, or empty.
	PlanAction(v View, name, nodeID string) (*model.VM, error)
	// ActionProgress reports on Cluster.Action.
	ActionProgress(v View) Progress
	// LoginProgress reports whether the nodes have exactly the cluster's logins.
	LoginProgress(v View) Progress
	// GrowthProgress reports whether the nodes use the whole size of their data disks.
	GrowthProgress(v View) Progress
	// ShortOfSpace reports whether a data disk is nearly full.
	ShortOfSpace(v View) bool
}

// ImportPassword is the key in View.Passwords for the server that the running import reads. No login has such a user.
const ImportPassword = "source of the import"

// ImportFilePrefix starts the name under which a node downloads an uploaded file, as it does a backup.
const ImportFilePrefix = "import-"
