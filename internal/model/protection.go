package model

// CodeDeletionProtected refuses the deletion of an object that has deletion protection.
const CodeDeletionProtected Code = "DeletionProtected"

// ProtectionSpec turns deletion protection on or off.
type ProtectionSpec struct {
	DeletionProtection bool `json:"deletionProtection"`
}

// DeletionProtected returns the refusal to delete an object. command ends the protection, and has %s for the name.
func DeletionProtected(noun, command string, object Meta) *Error {
	return Errorf(CodeDeletionProtected, "%s %s has deletion protection", noun, object.Name).With("id", object.ID).With("kind", object.Kind).
		WithAction("if it really must go, an owner can first run "+command, object.Name)
}
