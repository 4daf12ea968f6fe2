package model

// CodeLoginNotFound means that a cluster has no login of that name.
const CodeLoginNotFound Code = "LoginNotFound"

// LoginRole is a set of rights that a cluster type offers for logins.
type LoginRole struct {
	Name        string `json:"name" example:"writer"`
	Description string `json:"description" input:"text ..1024"`
}

// ClusterLogin lets an application connect to a cluster with a password, until the login is deleted.
type ClusterLogin struct {
	Name        string `json:"name"`
	Role        string `json:"role"`
	User        string `json:"user" doc:"User name in the cluster. Its random end keeps it apart from all other users, including deleted ones."`
	CreatedTime int64  `json:"createdTime" doc:"Milliseconds since the Unix epoch."`
	Creator     string `json:"creator,omitempty"`
}

// ClusterLoginSpec creates a ClusterLogin.
type ClusterLoginSpec struct {
	Name string `json:"name" minLength:"1" maxLength:"40"`
	Role string `json:"role,omitempty" maxLength:"63" doc:"One of the loginRoles of the cluster's type. Default: the first."`
}

// IssuedLogin is a new login with its password, which no later answer has.
type IssuedLogin struct {
	ClusterLogin
	Password     string `json:"password"`
	Endpoint     string `json:"endpoint"`
	ReadEndpoint string `json:"readEndpoint,omitempty"`
	URL          string `json:"url,omitempty" doc:"The endpoint with the user and the password, as applications take it."`
	ReadURL      string `json:"readUrl,omitempty" doc:"The same for the read endpoint."`
	Advice       string `json:"advice,omitempty" doc:"What to know about these URLs."`
	CA           string `json:"ca" doc:"CA that verifies the cluster, PEM."`
	TaskID       string `json:"taskId" doc:"Task that completes when the nodes accept the login."`

	Environment *ClientEnvironment `json:"environment,omitempty" doc:"Files and variables for the application, if a password is not enough for the cluster's type."`
}

// PropertyReadEndpoint is the extended property with the URL for reads, if the cluster's type has one.
const PropertyReadEndpoint = "read_endpoint"
