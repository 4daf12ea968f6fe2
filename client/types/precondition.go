// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Headers that make a change conditional.
const (
	VersionHeader        = "If-Match"
	IdempotencyKeyHeader = "Idempotency-Key"
)

// Codes for a change that these headers have prevented.
const (
	CodeVersionConflict      Code = "VersionConflict"
	CodeIdempotencyKeyReused Code = "IdempotencyKeyReused"
	CodeAlreadyDone          Code = "AlreadyDone"
)
