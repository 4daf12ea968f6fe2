// Package tasks records user requests as tasks.
//
// A request changes objects and stores its task in one transaction. Reconcilers do any longer
// work and update the task's steps until it ends.
package tasks
