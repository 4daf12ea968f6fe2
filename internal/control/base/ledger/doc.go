// Package ledger reserves and releases limited resources: project quota, host capacity and
// subnet addresses.
//
// Each ledger is a stored record that changes only in the transaction that creates or deletes
// the consumer, so every resource is reserved and released exactly once. The in-memory fleet
// only suggests hosts; the ledgers are authoritative.
package ledger
