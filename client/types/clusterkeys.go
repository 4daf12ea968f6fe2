// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// KeyStage is how far the nodes of a cluster are from an old key to its successor. A node at one stage works with a
// node at the next, so they can move one after the other.
type KeyStage string

// Values of KeyStage, in their order.
const (
	// KeyTrusted means that the nodes accept both keys, and use the old one.
	KeyTrusted KeyStage = "trusted"
	// KeyUsed means that they accept both, and use the new one.
	KeyUsed KeyStage = "used"
	// KeyDropped means that they accept only the new one.
	KeyDropped KeyStage = "dropped"
)

// KeyState is the latest rotation of one key.
type KeyState struct {
	Name string `json:"name"`
	// Number of the newest key. A cluster begins with 1.
	Generation int `json:"generation"`
	// The nodes trust both keys, also use the new one, or have dropped the old one.
	// Values: trusted, used, dropped.
	Stage KeyStage `json:"stage"`
	// Whether all nodes are at that stage.
	Reached bool `json:"reached"`
	// When the latest rotation began, in milliseconds since the Unix epoch.
	StartedTime int64 `json:"startedTime,omitempty"`
}

// KeyStates has the keys of a cluster that have ever been rotated. Its methods never change the list that they get.
type KeyStates []KeyState

// ClusterKey is a key of a cluster that can be rotated.
type ClusterKey struct {
	KeyState
	Description string `json:"description"`
	// Whether clients need the new key before the cluster uses it. A rotation then waits for the owner.
	Announced bool `json:"announced"`
	// For a CA, the certificates that clients should trust now, in PEM.
	Certificates string `json:"certificates,omitempty"`
}

// ClusterKeys lists the keys of a cluster.
type ClusterKeys struct {
	Items []ClusterKey `json:"items"`
}

// KeyAction is what an owner asks of a rotation.
type KeyAction string

// Values of KeyAction.
const (
	KeyActionRotate KeyAction = "rotate"
	KeyActionUse    KeyAction = "use"
	KeyActionDrop   KeyAction = "drop"
)

// KeyRotationSpec begins or continues the rotation of keys.
type KeyRotationSpec struct {
	// 'rotate', the default, creates new keys and goes as far as no client notices. 'use' and 'drop' continue a rotation.
	// Values: rotate, use, drop.
	Action KeyAction `json:"action,omitempty"`
	// Names of the keys. Default: all.
	Keys []string `json:"keys,omitempty"`
}
