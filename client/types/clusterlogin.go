// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeLoginNotFound means that a cluster has no login of that name.
const CodeLoginNotFound Code = "LoginNotFound"

// LoginRole is a set of rights that a cluster type offers for logins.
type LoginRole struct {
	Name        string `json:"name"`
	Description string `json:"description"`
}

// ClusterLogin lets an application connect to a cluster with a password, until the login is deleted.
type ClusterLogin struct {
	Name string `json:"name"`
	Role string `json:"role"`
	// User name in the cluster. Its random end keeps it apart from all other users, including deleted ones.
	User string `json:"user"`
	// Milliseconds since the Unix epoch.
	CreatedTime int64  `json:"createdTime"`
	Creator     string `json:"creator,omitempty"`
}

// ClusterLoginSpec creates a ClusterLogin.
type ClusterLoginSpec struct {
	Name string `json:"name"`
	// One of the loginRoles of the cluster's type. Default: the first.
	Role string `json:"role,omitempty"`
}

// IssuedLogin is a new login with its password, which no later answer has.
type IssuedLogin struct {
	ClusterLogin
	Password     string `json:"password"`
	Endpoint     string `json:"endpoint"`
	ReadEndpoint string `json:"readEndpoint,omitempty"`
	// The endpoint with the user and the password, as applications take it.
	URL string `json:"url,omitempty"`
	// The same for the read endpoint.
	ReadURL string `json:"readUrl,omitempty"`
	// What to know about these URLs.
	Advice string `json:"advice,omitempty"`
	// CA that verifies the cluster, PEM.
	CA string `json:"ca"`
	// Task that completes when the nodes accept the login.
	TaskID string `json:"taskId"`
	// Files and variables for the application, if a password is not enough for the cluster's type.
	Environment *ClientEnvironment `json:"environment,omitempty"`
}
