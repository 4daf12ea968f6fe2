package model

// ClusterClient is the program with which people work with a cluster.
type ClusterClient struct {
	Command          []string `json:"command,omitempty" input:"text ..255" doc:"The program and its first arguments. $NAME stands for a variable of the client's environment."`
	DefaultArguments []string `json:"defaultArguments,omitempty" input:"text ..255" doc:"Arguments that follow if the user gives none."`
}

// ClusterPort is a further port at the address of a cluster's endpoint.
type ClusterPort struct {
	Name string `json:"name" input:"text ..63" example:"connection pool"`
	Port int    `json:"port" input:"count 1..65535"`
}
