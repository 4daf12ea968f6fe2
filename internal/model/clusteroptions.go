package model

// clusterOptions declares the plain options of a cluster: single values that can change at any time, and for which no node
// restarts. A field here is in both requests, the document, the command line, the web page and the cluster's version. Its zero
// value turns the option off. Package option describes the tags.
type clusterOptions[Number, Text, Switch any] struct {
	DataDiskLimitGB Number `json:"dataDiskLimitGb,omitempty" input:"gigabytes 0..65536" needs:"dataDisks" flag:"data-disk-limit GB" title:"Disks grow to" doc:"Size in GB up to which the data disks grow by themselves, whenever one is 80% full."`
	UpgradeWindow   Text   `json:"upgradeWindow,omitempty" input:"text ..200" maxLength:"200" syntax:"window" flag:"upgrade-window PERIOD" title:"Upgrade window" doc:"Weekly period in which the cluster upgrades itself to the image of its type, such as Sat,Sun 02:00-06:00 Europe/Berlin."`
	AllowedSources  Text   `json:"allowedSources,omitempty" input:"text ..4096" maxLength:"4096" syntax:"sources" flag:"allowed-sources LIST" title:"Allowed sources" doc:"List of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none."`
	EndpointHost    Text   `json:"endpointHost,omitempty" input:"text ..253" maxLength:"253" syntax:"host" flag:"endpoint-host HOST" title:"Endpoint host" doc:"Host to which clients connect in place of a floating address: your own DNS name or load balancer. Only a new cluster can switch to one."`

	DeletionProtection Switch `json:"deletionProtection,omitempty" flag:"deletion-protection" title:"Deletion protection" doc:"Refuse to delete the cluster."`
}

// ClusterOptions are the values of a cluster's options.
type ClusterOptions = clusterOptions[int, string, bool]

// ClusterOptionChanges has nil for the options that keep their values.
type ClusterOptionChanges = clusterOptions[*int, *string, *bool]

// ClusterOption describes one of ClusterOptions, so that a client can offer it.
type ClusterOption struct {
	Name        string `json:"name" doc:"Name of the field in a cluster, and in the requests that create and update one." example:"upgradeWindow"`
	Title       string `json:"title"`
	Description string `json:"description"`
	Type        string `json:"type" enum:"integer,string,boolean"`
	Unit        string `json:"unit,omitempty" example:"GB"`
	Maximum     int    `json:"maximum,omitempty" doc:"Largest number, or length of the longest text."`
}
