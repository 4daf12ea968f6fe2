// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeDeletionProtected refuses the deletion of an object that has deletion protection.
const CodeDeletionProtected Code = "DeletionProtected"

// ProtectionSpec turns deletion protection on or off.
type ProtectionSpec struct {
	DeletionProtection bool `json:"deletionProtection"`
}
