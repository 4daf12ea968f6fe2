package model

// ConditionNodesReplaced of a cluster is False while a lost node cannot be replaced.
const ConditionNodesReplaced = "NodesReplaced"

// ConditionVotersPlaced has ReasonMajorityOnOneHost while the loss of one host would cost a cluster its quorum.
const (
	ConditionVotersPlaced   = "VotersPlaced"
	ReasonMajorityOnOneHost = "MajorityOnOneHost"
)

// ConditionDataDisksAttached of a cluster with data disks is False while a node does not have its disk.
const ConditionDataDisksAttached = "DataDisksAttached"
