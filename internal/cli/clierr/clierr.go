// Package clierr has the errors that decide how the command line reports a failure: with which
// exit code, and with which advice.
package clierr

import (
	"fmt"
)

// UsageError means that the command line is wrong or incomplete.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }
func (e UsageError) Unwrap() error { return e.Err }

// Usagef formats a UsageError like fmt.Errorf.
func Usagef(format string, args ...any) error { return UsageError{fmt.Errorf(format, args...)} }

// AdvisedError is an error with the action that the user should take next.
type AdvisedError struct {
	Err    error
	Action string
}

func (e AdvisedError) Error() string { return e.Err.Error() }
func (e AdvisedError) Unwrap() error { return e.Err }

// WithAction adds the next action to an error.
func WithAction(err error, action string) error { return AdvisedError{err, action} }
