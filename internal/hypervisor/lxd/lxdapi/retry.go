package lxdapi

import (
	"errors"
	"strings"
)

// maxAttempts limits how often Do sends a request that fails through no fault of its own.
const maxAttempts = 10

// lostInterface reports whether Incus failed because an unrelated interface disappeared, as when an
// instance stops. Incus lists all interfaces and then inspects each when it starts or stops a bridge.
func lostInterface(err error) bool {
	var e *Error
	return errors.As(err, &e) &&
		strings.Contains(e.Message, "Failed to delete bridge children interfaces") && strings.Contains(e.Message, "does not exist")
}
