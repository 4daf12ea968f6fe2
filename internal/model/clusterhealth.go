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

// ConditionProgressing exists, and is False, while an error repeats in the server's work on an object.
const ConditionProgressing = "Progressing"

// Conditions of a cluster that name a cause, from which other conditions follow.
const (
	// ConditionNodesRunning is False while a host cannot start a node, or has paused it.
	ConditionNodesRunning = "NodesRunning"
	// ConditionProgramsRunning is False while a program keeps crashing on a node.
	ConditionProgramsRunning = "ProgramsRunning"
)

// Reasons why a VM that should run does not.
const (
	ReasonStopped      = "Stopped"
	ReasonCannotStart  = "CannotStart"
	ReasonPausedByHost = "PausedByHost"
)

// NewestBackup stands for the id of a cluster's newest backup in the action of a stored condition. Answers have the id.
const NewestBackup = "NEWEST-BACKUP"
