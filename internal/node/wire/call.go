package wire

// A call lets a controller run a program on a node, although nodes accept no connections. The
// controller names the call in a Notice. The node then upgrades a GET of PathCall to CallProtocol,
// which package call implements.
const (
	PathCall     = "/node/v1/calls/" // followed by Call.ID
	CallProtocol = "pleiad-call"
)

// Call asks a node to connect to the controller that waits for it.
type Call struct {
	ID string `json:"id"`
	// URLs are those of that controller. They are empty if it is the one that sends the Notice.
	URLs []string `json:"urls,omitempty"`
}
