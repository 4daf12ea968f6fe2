package addon

// Names of the parts of a leader's plan that manage add-ons.
const (
	// RequestFile has a list of Requests as JSON. The installer removes add-ons that it does not list.
	RequestFile = "/etc/kubernetes/add-ons.json"
	// Observation prints a Status for each request, by name, as JSON.
	Observation = "add-ons"
)

// Request tells the installer on a cluster's leader what to do with an add-on. The installer comes
// from the node image and may be older than the server, so fields can be added but not changed.
type Request struct {
	Name string
	// Revision changes whenever another field does.
	Revision string
	// Refresh changes when the manifests must be applied again, even if they are the same.
	Refresh int64 `json:",omitempty"`
	Remove  bool  `json:",omitempty"`
	// Facts is nil if the add-on must not be applied.
	Facts *Facts `json:",omitempty"`
}

// Facts are the data of an add-on's templates.
type Facts struct {
	Cluster      Cluster
	AddOns       []string
	Values       map[string]any
	Addresses    []string
	Token        string
	Certificates map[string]Certificate
	Input        map[string]string
}

// Cluster describes the cluster that an add-on runs in.
type Cluster struct {
	ID, Name, ProjectID          string
	PodCIDR, ServiceCIDR, Domain string
	// CA is the certificate of the cluster's CA, PEM.
	CA string
	// Nodes is the number of nodes that run workloads. They include the control plane if Converged is set.
	Nodes     int
	Converged bool
}

// Certificate is a server certificate with its key, PEM.
type Certificate struct{ Certificate, Key string }

// Status is the result of a Request.
type Status struct {
	Revision string
	// Error says why the request failed.
	Error string `json:",omitempty"`
	// NotReady describes the objects that do not work.
	NotReady []string `json:",omitempty"`
	// Drift describes what another run of the installer would mend: objects that are missing or have
	// been changed, or a conflict that has gone. It never reads the same before and after a run.
	// The installers of older images do not report it.
	Drift string `json:",omitempty"`
}
