// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeNotCarriedOver warns of something in the source of an import that the cluster does not get.
const CodeNotCarriedOver Code = "NotCarriedOver"

// ClusterImportSpec asks an empty cluster to load data, from an uploaded file or from a running server.
type ClusterImportSpec struct {
	// Id of the task that has uploaded the file.
	FileID string `json:"fileId,omitempty"`
	// Server to which a node connects, without the password.
	URL string `json:"url,omitempty"`
	// Password for that server. No answer has it.
	Password string `json:"password,omitempty"`
	// Database of the cluster that gets the data, if its type has several.
	Database string `json:"database,omitempty"`
	// Keep applying the server's changes, until the action cut-over.
	Follow bool `json:"follow,omitempty"`
	// Only rehearse. The task's warnings list what cannot be carried over.
	Check bool `json:"check,omitempty"`
}
