package model

// ClusterOriginal is what a copy inherits from the cluster of a backup, in addition to the backup's other fields.
type ClusterOriginal struct {
	ImageID      string    `json:"imageId"`
	ImageName    string    `json:"imageName,omitempty"`
	ControlPlane NodeGroup `json:"controlPlane"`
	Service      NodeGroup `json:"etcd,omitzero"`
	ProviderID   string    `json:"etcdClusterId,omitempty" doc:"Cluster whose etcd nodes it used. A copy does not."`
	AntiAffinity string    `json:"antiAffinity,omitempty" enum:"strict,preferred"`
	Hardened     bool      `json:"hardened,omitempty"`
	Benchmark    Benchmark `json:"benchmark,omitempty" enum:"harmless,full"`

	SubnetID            string   `json:"subnetId,omitempty"`
	SubnetName          string   `json:"subnetName,omitempty"`
	AdditionalSubnetIDs []string `json:"additionalSubnetIds,omitempty"`

	BackupSchedule         BackupSchedule `json:"backupSchedule,omitzero"`
	FormerRetentionMinutes int            `json:"formerRetentionMinutes,omitempty" client:"-"`
	Logins                 []string       `json:"logins,omitempty" doc:"Users of its logins. A copy does not get them."`

	ClusterOptions
}

// CopyDifference is something in which a cluster from a backup is not like its original.
type CopyDifference struct {
	What     string `json:"what" example:"subnet"`
	Original string `json:"original" example:"vault (deleted)"`
	Copy     string `json:"copy" example:"default"`
}
