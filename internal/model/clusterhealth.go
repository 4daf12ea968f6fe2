package model

// ConditionNodesReplaced of a cluster is False while a lost node cannot be replaced.
const ConditionNodesReplaced = "NodesReplaced"

// ConditionDataDisksAttached of a cluster with data disks is False while a node does not have its disk.
const ConditionDataDisksAttached = "DataDisksAttached"
