// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeRuleBroken refuses a cluster, or a change of one, that a rule of its project forbids.
const CodeRuleBroken Code = "RuleBroken"

// ClusterRules are what a tenant's owner requires of a project's clusters.
type ClusterRules struct {
	// Clusters must take scheduled backups.
	Backups bool `json:"backups,omitempty"`
	// Clusters must have at least three voters, so that they survive the loss of one.
	ThreeVoters bool `json:"threeVoters,omitempty"`
	// New clusters must have deletion protection.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
	// Clusters must limit who may connect.
	AllowedSources bool `json:"allowedSources,omitempty"`
	// The only types that clusters may have. Default: any.
	Types []string `json:"types,omitempty"`
	// The only flavors that nodes may have. Default: any.
	Flavors []string `json:"flavors,omitempty"`
}

// RuleBreach is a way in which a cluster breaks a rule.
type RuleBreach struct {
	ClusterID   string `json:"clusterId"`
	ClusterName string `json:"clusterName"`
	// Values: backups, threeVoters, deletionProtection, allowedSources, types, flavors.
	Rule string `json:"rule"`
	// The flavor that breaks the rule flavors.
	Flavor  string `json:"flavor,omitempty"`
	Message string `json:"message"`
	// How an owner mends the existing cluster.
	Action string `json:"action"`
}

// RuleReport has a project's rules, and the clusters that break them.
type RuleReport struct {
	Rules    ClusterRules `json:"rules"`
	Breaches []RuleBreach `json:"breaches"`
}
