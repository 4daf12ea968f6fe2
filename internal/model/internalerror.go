package model

import "regexp"

const internalError = "an internal error occurred"

// InternalError returns the error that stands for a cause which only administrators may see. The
// reference finds the cause in the server's log.
func InternalError(reference string) *Error {
	return Errorf(CodeInternalError, "%s (reference %s)", internalError, reference).With("reference", reference).
		WithAction("search the server's log for the reference, or give it to an administrator")
}

// ReferenceLength is the number of hexadecimal digits in the reference of an InternalError.
const ReferenceLength = 12

var internalErrorPattern = regexp.MustCompile(internalError + ` \(reference [0-9a-f]{12}\)`)

// RevealCauses adds the cause to each message of an InternalError in a text. causeOf returns ""
// for an unknown reference.
func RevealCauses(text []byte, causeOf func(reference string) string) []byte {
	return internalErrorPattern.ReplaceAllFunc(text, func(message []byte) []byte {
		end := len(message) - len(")")
		cause := causeOf(string(message[end-ReferenceLength : end]))
		if cause == "" {
			return message
		}
		return append([]byte(internalError+": "+cause), message[len(internalError):]...)
	})
}
