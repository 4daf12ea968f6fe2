// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"slices"
)

// Codes of errors about the link that creates the first administrator.
const (
	CodeSetupLinkInvalid Code = "SetupLinkInvalid" // this installation did not issue the setup link
	CodeSetupLinkExpired Code = "SetupLinkExpired" // the setup link is too old
	CodeSetupLinkUsed    Code = "SetupLinkUsed"    // a setup link has already created the first administrator
	CodeSetupNotRequired Code = "SetupNotRequired" // an administrator can already sign in
)

// SetupLink is the secret of a link that creates the first administrator. It is returned once.
type SetupLink struct {
	// The part of the link after setup#.
	Token string `json:"token"`
	// Milliseconds since the Unix epoch.
	ExpiresTime int64 `json:"expiresTime"`
}

// SetupLinkSpec asks whether a setup link still works.
type SetupLinkSpec struct {
	// The part of the link after setup#.
	Token string `json:"token"`
}

// SetupSpec creates the first administrator.
type SetupSpec struct {
	// The part of the link after setup#.
	Token string `json:"token"`
	Name  string `json:"name"`
	// At least 12 characters.
	Password string `json:"password"`
}

// Ids of setup steps, in their order.
const (
	SetupAdministrator = "administrator"
	SetupHost          = "host"
	SetupSubnet        = "subnet"
	SetupImage         = "image"
	SetupClusterType   = "cluster-type"
	// SetupInstallation stands for the steps above, for users who may not view the system.
	SetupInstallation = "installation"
	SetupTenant       = "tenant"
	SetupProject      = "project"
)

// SetupStatus lists what a first cluster needs.
type SetupStatus struct {
	// Whether a cluster can be requested. That does not need the step administrator.
	Ready bool        `json:"ready"`
	Steps []SetupStep `json:"steps"`
}

// Missing returns the steps that are not done.
func (s SetupStatus) Missing() []SetupStep {
	return slices.DeleteFunc(slices.Clone(s.Steps), func(step SetupStep) bool { return step.Done })
}

// SetupStep is one thing that a first cluster needs.
type SetupStep struct {
	// Values: administrator, host, subnet, image, cluster-type, installation, tenant, project.
	ID   string `json:"id"`
	Done bool   `json:"done"`
	// What exists, or what is missing.
	Message string `json:"message"`
	// Command that does the step, with placeholders in upper case.
	Command string `json:"command,omitempty"`
	// Whom to ask or what to wait for, if there is no command for the caller.
	Action string `json:"action,omitempty"`
}
