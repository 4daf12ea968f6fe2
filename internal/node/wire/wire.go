// Package wire defines the requests between a node's agent and the controllers: paths,
// documents and size limits. Plans and reports are defined in package plan.
//
// Nodes send requests over HTTPS; controllers never connect to nodes. A registration is
// authorised by the one-time token or the expired certificate in its body, all other requests
// by the client certificate that the registration returned. Errors are returned as model.Error, with the
// HTTP status of their code.
//
// The package contains only plain data.
package wire

// Paths below a controller's URL.
const (
	PathRegister  = "/node/v1/register"  // POST RegisterRequest; returns Credentials
	PathRenew     = "/node/v1/renew"     // POST RenewRequest; returns Credentials
	PathPlan      = "/node/v1/plan"      // GET with QueryHash and QueryWait; returns 200 and a plan.Plan, or 204
	PathReport    = "/node/v1/report"    // POST plan.Report; returns Answer
	PathHeartbeat = "/node/v1/heartbeat" // POST Heartbeat; returns Answer
	PathBackup    = "/node/v1/backups/"  // followed by an id; PUT or GET the file of a plan.Transfer
)

// Paths of the change log of the node's cluster.
const (
	PathChanges      = "/node/v1/changes/"
	PathChangesFile  = PathChanges + "files/" // followed by a name; PUT with Content-Length, or GET during a restore
	PathChangesSaved = PathChanges + "saved/" // followed by a name; GET returns 404 if the log still needs the file
	PathChangesMark  = PathChanges + "mark"   // POST Mark; during a restore, GET returns the last one
	PathChangesClose = PathChanges + "close"  // POST Mark, with the time of a lost change or without one
)

// Query parameters of PathPlan.
const (
	// QueryHash is the hash of the node's current plan, or empty.
	QueryHash = "hash"
	// QueryWait is how long the controller may hold the request while the plan is unchanged, as a
	// Go duration such as 30s. The controller may return 204 earlier.
	QueryWait = "wait"
)

// Maximum sizes of bodies in bytes. For plans, see plan.MaxPlan.
const (
	MaxRequest = 64 << 10 // register, renew and heartbeat
	MaxReport  = 8 << 20  // reports, which contain outputs and logs
	MaxAnswer  = 1 << 20  // all answers except plans, including errors
	MaxChanges = 64 << 20 // a file of a change log
)

// RegisterRequest requests a node's first certificate. It can be repeated with the same
// key, but not with another one. A node whose certificate has expired sends it again.
type RegisterRequest struct {
	Token string `json:"token"`
	// CSR is a PEM certificate request. Its common name is the node's id.
	CSR string `json:"csr"`
	// Certificate is the node's expired certificate in PEM. If it is set, it identifies the node in
	// place of the token, which does not outlast a rotation of the CA.
	Certificate string `json:"certificate,omitempty"`
}

// RenewRequest requests a new certificate for the node that the client certificate identifies.
type RenewRequest struct {
	CSR string `json:"csr"`
}

// Credentials are a node's client certificate and the CAs to verify controllers with, both
// in PEM. The last CA has issued the certificate. At the registration, CA must include the one
// from the node's bootstrap document.
type Credentials struct {
	Certificate string `json:"certificate"`
	CA          string `json:"ca"`
}

// Heartbeat tells a controller that a node is alive.
type Heartbeat struct {
	NodeID   string `json:"nodeId"`
	PlanHash string `json:"planHash,omitempty"`
	// Uptime is the node's uptime in seconds.
	Uptime int64 `json:"uptime"`
	// Load is the load average over one minute.
	Load float64 `json:"load"`
	// CAs are the fingerprints of the CAs that the node has saved, with a certificate of the last.
	CAs []string `json:"cas,omitempty"`
}

// Answer is the response to a report or a heartbeat.
type Answer struct {
	// HeartbeatSeconds is the new interval between heartbeats; 0 means no change.
	HeartbeatSeconds int `json:"heartbeatSeconds,omitempty"`
	// Controllers are the URLs of all current controllers, starting with the one that the node
	// should prefer. An empty list means no change.
	Controllers []string `json:"controllers,omitempty"`
	// CAs are the fingerprints of the current CAs. A node that has others renews its credentials.
	CAs []string `json:"cas,omitempty"`
}

// Mark says that a change log has all changes up to a time.
type Mark struct {
	// Time is in milliseconds since the Unix epoch.
	Time int64 `json:"time"`
	// Position is the kind's name for that place in the log.
	Position string `json:"position"`
}
