// Package control wires the controller together. Each noun has its own subpackage.
//
// A user operation validates the request, reserves its cost, records the change and its task in
// one transaction, and returns. Reconcilers then carry out the change. Each reads the current
// state (the store, a host, node reports), asks a pure package what to do next, takes one step,
// and records the result. Reconcilers are level-triggered: they continue from the current state
// whether a change, a timer or a restart woke them.
//
// Every external action carries our id and is idempotent. Failures are retried with backoff and
// jitter and appear in the object's conditions. A permanent failure ends the task.
package control
