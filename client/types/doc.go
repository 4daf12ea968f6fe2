// Package types has the objects, requests and errors of Pleiad's API.
//
// Times are milliseconds since the Unix epoch. A type whose name ends in Spec or Operation is the body
// of a request. Later releases add fields and constants, so name the fields in a literal, and expect
// states that you do not know.
//
// The server's answers also have some of the controller's bookkeeping, for which these types have no
// fields. A type such as [Cluster] keeps it for when you encode the value again. It therefore has a method
// MarshalJSON, so make it a named field of your own structs, and do not embed it.
package types
