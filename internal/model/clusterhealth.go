package model

// ConditionNodesReplaced of a cluster is False while a lost node cannot be replaced.
const ConditionNodesReplaced = "NodesReplaced"
