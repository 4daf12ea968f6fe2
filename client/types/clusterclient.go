// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterClient is the program with which people work with a cluster.
type ClusterClient struct {
	// The program and its first arguments. $NAME stands for a variable of the client's environment.
	Command []string `json:"command,omitempty"`
	// Arguments that follow if the user gives none.
	DefaultArguments []string `json:"defaultArguments,omitempty"`
}

// ClusterPort is a further port at the address of a cluster's endpoint.
type ClusterPort struct {
	Name string `json:"name"`
	Port int    `json:"port"`
}
