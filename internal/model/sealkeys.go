package model

// SealKeys lists the keys that encrypt stored values, and the progress of a key rotation. A
// key's id is the start of its SHA-256, in hexadecimal.
type SealKeys struct {
	InUse   string    `json:"inUse" doc:"The key that encrypts new values."`
	Wanted  string    `json:"wanted" doc:"The first key in the server's key file. It is used as soon as all servers have it."`
	Pending []string  `json:"lacking" doc:"Servers that do not have the wanted key yet."`
	Keys    []SealKey `json:"keys"`
}

// SealKey describes a key that encrypts stored values or is in the server's key file.
type SealKey struct {
	ID     string `json:"id"`
	Values int    `json:"values" doc:"Number of values encrypted with this key. A key that is not in use can be retired once this is 0."`
	InFile bool   `json:"inFile" doc:"Whether the key is in the key file of the server that answered."`
}
