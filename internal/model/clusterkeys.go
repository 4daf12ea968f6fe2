package model

import (
	"fmt"
	"slices"
	"strings"
)

// OpRotateKeys is the operation that moves keys of a cluster to a later stage.
const OpRotateKeys = "ROTATE_KEYS"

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

var keyStages = []KeyStage{KeyTrusted, KeyUsed, KeyDropped}

// Before reports whether a stage precedes another.
func (s KeyStage) Before(other KeyStage) bool {
	return slices.Index(keyStages, s) < slices.Index(keyStages, other)
}

// Next returns the following stage, or the last one.
func (s KeyStage) Next() KeyStage {
	return keyStages[min(slices.Index(keyStages, s)+1, len(keyStages)-1)]
}

// KeyState is the latest rotation of one key.
type KeyState struct {
	Name       string   `json:"name" example:"ca"`
	Generation int      `json:"generation" doc:"Number of the newest key. A cluster begins with 1."`
	Stage      KeyStage `json:"stage" enum:"trusted,used,dropped" doc:"The nodes trust both keys, also use the new one, or have dropped the old one."`
	Reached    bool     `json:"reached" doc:"Whether all nodes are at that stage."`

	StartedTime int64 `json:"startedTime,omitempty" doc:"When the latest rotation began, in milliseconds since the Unix epoch."`
}

// Open reports whether a node may still accept the previous key.
func (k KeyState) Open() bool { return k.Stage != KeyDropped || !k.Reached }

// InUse returns the generation that signs and encrypts.
func (k KeyState) InUse() int {
	if k.Stage == KeyTrusted {
		return k.Generation - 1
	}
	return k.Generation
}

// Trusted returns the generations that the nodes should accept, beginning with the one in use.
func (k KeyState) Trusted() []int {
	switch k.Stage {
	case KeyTrusted:
		return []int{k.Generation - 1, k.Generation}
	case KeyUsed:
		return []int{k.Generation, k.Generation - 1}
	default:
		return []int{k.Generation}
	}
}

// KeyStates has the keys of a cluster that have ever been rotated. Its methods never change the list that they get.
type KeyStates []KeyState

// Of returns the state of a key, which need not be in the list.
func (l KeyStates) Of(name string) KeyState {
	if i := l.index(name); i >= 0 {
		return l[i]
	}
	return KeyState{Name: name, Generation: 1, Stage: KeyDropped, Reached: true}
}

// Has reports whether a key has ever been rotated.
func (l KeyStates) Has(name string) bool { return l.index(name) >= 0 }

// With adds the state of a key, or replaces its earlier one.
func (l KeyStates) With(k KeyState) KeyStates {
	l = slices.Clone(l)
	if i := l.index(k.Name); i >= 0 {
		l[i] = k
		return l
	}
	return append(l, k)
}

// Version returns a text that changes with the stages of the named keys, or of all. It is empty if none has been rotated.
func (l KeyStates) Version(names ...string) string {
	var parts []string
	for _, k := range l {
		if len(names) == 0 || slices.Contains(names, k.Name) {
			parts = append(parts, fmt.Sprintf("%s:%d:%s", k.Name, k.Generation, k.Stage))
		}
	}
	return strings.Join(parts, ",")
}

func (l KeyStates) index(name string) int {
	return slices.IndexFunc(l, func(k KeyState) bool { return k.Name == name })
}

// RunningRotation is the task that takes keys to their goals. Without one, no node restarts for a key.
type RunningRotation struct {
	TaskID string              `json:"taskId"`
	Goals  map[string]KeyStage `json:"goals" doc:"Stage that each key is to reach, by its name."`
	// Progress is observed.
	Progress RotationProgress `json:"progress,omitzero"`
}

// RotationProgress says how far the nodes are from the stages of a cluster's keys.
type RotationProgress struct {
	Pass     string `json:"pass" doc:"Task and stages that the observation is about."`
	WaitsFor string `json:"waitsFor,omitempty" doc:"Omitted once all nodes are at these stages."`
}

// With returns a copy with other progress, or nil for nil.
func (r *RunningRotation) With(p RotationProgress) *RunningRotation {
	if r == nil {
		return nil
	}
	return &RunningRotation{TaskID: r.TaskID, Goals: r.Goals, Progress: p}
}

// RotationPass identifies the running rotation with the present stages. The cluster must have one.
func RotationPass(c *Cluster) string { return c.Rotation.TaskID + " " + c.Keys.Version() }

// ClusterKey is a key of a cluster that can be rotated.
type ClusterKey struct {
	KeyState
	Description string `json:"description"`
	Announced   bool   `json:"announced" doc:"Whether clients need the new key before the cluster uses it. A rotation then waits for the owner."`

	Certificates string `json:"certificates,omitempty" doc:"For a CA, the certificates that clients should trust now, in PEM."`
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
	Action KeyAction `json:"action,omitempty" enum:"rotate,use,drop" doc:"'rotate', the default, creates new keys and goes as far as no client notices. 'use' and 'drop' continue a rotation."`
	Keys   []string  `json:"keys,omitempty" maxItems:"64" doc:"Names of the keys. Default: all."`
}
