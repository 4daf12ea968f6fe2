// Package vms creates, changes and deletes VMs.
//
// It also creates and deletes cluster nodes, but only at their cluster's request. Any other VM
// has at most one task at a time. The reconciler retries the task's operation until it succeeds
// or fails permanently, then records the outcome and ends the task in one transaction.
package vms
