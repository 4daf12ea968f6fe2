// Package compat lets clients of Photon Controller 0.9.1, 1.1.1 and 1.2.1 work with
// Pleiad unchanged.
//
// It is a table of Photon's endpoints. Each entry names the route of Pleiad that serves
// the endpoint, and how to translate field names and links. Compat itself only refuses
// what Pleiad does not support. It passes everything else to the route, which checks
// permissions and limits as for any other request. For that reason, compat edits the
// body of a request only when the route reads it. Uploads and event streams pass
// unchanged.
//
// Clients of 0.9.1 and 1.1.1 use paths without the prefix /v1. The server cannot tell
// these two versions apart, so answers contain the field names of both, and requests can
// use either. Clients of 1.2.1 use the prefix, like Pleiad. Compat does not handle the
// endpoints of 1.2.1 that are identical to Pleiad's.
//
// The tests send every request in the table to a complete server, and generate
// docs/reference/photon-compatibility.md from the results.
package compat
