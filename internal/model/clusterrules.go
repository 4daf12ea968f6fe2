package model

// CodeRuleBroken refuses a cluster, or a change of one, that a rule of its project forbids.
const CodeRuleBroken Code = "RuleBroken"

// ClusterRules are what a tenant's owner requires of a project's clusters.
type ClusterRules struct {
	Backups            bool `json:"backups,omitempty" doc:"Clusters must take scheduled backups."`
	ThreeVoters        bool `json:"threeVoters,omitempty" doc:"Clusters must have at least three voters, so that they survive the loss of one."`
	DeletionProtection bool `json:"deletionProtection,omitempty" doc:"New clusters must have deletion protection."`
	AllowedSources     bool `json:"allowedSources,omitempty" doc:"Clusters must limit who may connect."`

	Types   []string `json:"types,omitempty" file:"unordered" doc:"The only types that clusters may have. Default: any."`
	Flavors []string `json:"flavors,omitempty" file:"unordered" ref:"Flavor vm" doc:"The only flavors that nodes may have. Default: any."`
}

// IsZero reports whether there is no rule.
func (r ClusterRules) IsZero() bool {
	return !r.Backups && !r.ThreeVoters && !r.DeletionProtection && !r.AllowedSources && len(r.Types) == 0 && len(r.Flavors) == 0
}

// RuleBreach is a way in which a cluster breaks a rule.
type RuleBreach struct {
	ClusterID   string `json:"clusterId"`
	ClusterName string `json:"clusterName"`
	Rule        string `json:"rule" enum:"backups,threeVoters,deletionProtection,allowedSources,types,flavors"`
	Flavor      string `json:"flavor,omitempty" doc:"The flavor that breaks the rule flavors."`
	Message     string `json:"message"`
	Action      string `json:"action" doc:"How an owner mends the existing cluster."`
}

// RuleReport has a project's rules, and the clusters that break them.
type RuleReport struct {
	Rules    ClusterRules `json:"rules"`
	Breaches []RuleBreach `json:"breaches"`
}
