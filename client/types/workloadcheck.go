// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeWorkloadsStopped warns that workloads do not run after a task.
const CodeWorkloadsStopped Code = "WorkloadsStopped"
