// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterOption describes one of ClusterOptions, so that a client can offer it.
type ClusterOption struct {
	// Name of the field in a cluster, and in the requests that create and update one.
	Name        string `json:"name"`
	Title       string `json:"title"`
	Description string `json:"description"`
	// Values: integer, string, boolean.
	Type string `json:"type"`
	Unit string `json:"unit,omitempty"`
	// Largest number, or length of the longest text.
	Maximum int `json:"maximum,omitempty"`
}
