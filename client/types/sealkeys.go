// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// SealKeys lists the keys that encrypt stored values, and the progress of a key rotation. A
// key's id is the start of its SHA-256, in hexadecimal.
type SealKeys struct {
	// The key that encrypts new values.
	InUse string `json:"inUse"`
	// The first key in the server's key file. It is used as soon as all servers have it.
	Wanted string `json:"wanted"`
	// Servers that do not have the wanted key yet.
	Pending []string  `json:"lacking"`
	Keys    []SealKey `json:"keys"`
}

// SealKey describes a key that encrypts stored values or is in the server's key file.
type SealKey struct {
	ID string `json:"id"`
	// Number of values encrypted with this key. A key that is not in use can be retired once this is 0.
	Values int `json:"values"`
	// Whether the key is in the key file of the server that answered.
	InFile bool `json:"inFile"`
}
