package wire

// A link replaces a node's long polls and heartbeats, which cost a controller far more memory and
// CPU time. It is an HTTP/1.1 connection that a GET of PathLink has upgraded to LinkProtocol.
//
// The node sends only the byte Beat, once for each heartbeat. The controller sends lines: a Notice in
// JSON at the start and whenever it changes, and an empty line for each Beat. It closes the link if
// anything is wrong. Plans, reports and errors always travel in ordinary requests.
const (
	PathLink     = "/node/v1/link"
	LinkProtocol = "pleiad-link"
	Beat         = '\n'
)

// Notice is what a controller tells a node over its link.
type Notice struct {
	Answer
	// PlanHash is the hash of the node's plan, or empty if it has none.
	PlanHash string `json:"planHash,omitempty"`
	// WantsHeartbeat asks the node to send its heartbeats to PathHeartbeat too, because the
	// controller needs their content.
	WantsHeartbeat bool `json:"wantsHeartbeat,omitempty"`
	// Calls are those that wait for the node.
	Calls []Call `json:"calls,omitempty"`
}
