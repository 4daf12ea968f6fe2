// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterOriginal is what a copy inherits from the cluster of a backup, in addition to the backup's other fields.
type ClusterOriginal struct {
	ImageID      string    `json:"imageId"`
	ImageName    string    `json:"imageName,omitempty"`
	ControlPlane NodeGroup `json:"controlPlane"`
	Service      NodeGroup `json:"etcd,omitzero"`
	// Cluster whose etcd nodes it used. A copy does not.
	ProviderID string `json:"etcdClusterId,omitempty"`
	// Values: strict, preferred.
	AntiAffinity string `json:"antiAffinity,omitempty"`
	Hardened     bool   `json:"hardened,omitempty"`
	// Values: harmless, full.
	Benchmark           Benchmark      `json:"benchmark,omitempty"`
	SubnetID            string         `json:"subnetId,omitempty"`
	SubnetName          string         `json:"subnetName,omitempty"`
	AdditionalSubnetIDs []string       `json:"additionalSubnetIds,omitempty"`
	BackupSchedule      BackupSchedule `json:"backupSchedule,omitzero"`
	// Users of its logins. A copy does not get them.
	Logins []string `json:"logins,omitempty"`
	// Size in GB up to which the data disks grow by themselves, whenever one is 80% full.
	DataDiskLimitGB int `json:"dataDiskLimitGb,omitempty"`
	// Weekly period in which the cluster upgrades itself to the image of its type, such as Sat,Sun 02:00-06:00 Europe/Berlin.
	UpgradeWindow string `json:"upgradeWindow,omitempty"`
	// List of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none.
	AllowedSources string `json:"allowedSources,omitempty"`
	// Host to which clients connect in place of a floating address: your own DNS name or load balancer. Only a new cluster can switch to one.
	EndpointHost string `json:"endpointHost,omitempty"`
	// Refuse to delete the cluster.
	DeletionProtection bool `json:"deletionProtection,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *ClusterOriginal) UnmarshalJSON(data []byte) error {
	type plain ClusterOriginal
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v ClusterOriginal) MarshalJSON() ([]byte, error) {
	type plain ClusterOriginal
	return v.others.marshal(plain(v))
}

// CopyDifference is something in which a cluster from a backup is not like its original.
type CopyDifference struct {
	What     string `json:"what"`
	Original string `json:"original"`
	Copy     string `json:"copy"`
}
