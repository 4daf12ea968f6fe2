package model

import "slices"

// Codes of errors about the link that creates the first administrator.
const (
	CodeSetupLinkInvalid Code = "SetupLinkInvalid" // this installation did not issue the setup link
	CodeSetupLinkExpired Code = "SetupLinkExpired" // the setup link is too old
	CodeSetupLinkUsed    Code = "SetupLinkUsed"    // a setup link has already created the first administrator
	CodeSetupNotRequired Code = "SetupNotRequired" // an administrator can already sign in
)

// SetupLink is the secret of a link that creates the first administrator. It is returned once.
type SetupLink struct {
	Token       string `json:"token" doc:"The part of the link after setup#."`
	ExpiresTime int64  `json:"expiresTime" doc:"Milliseconds since the Unix epoch."`
}

// SetupLinkSpec asks whether a setup link still works.
type SetupLinkSpec struct {
	Token string `json:"token" maxLength:"255" doc:"The part of the link after setup#."`
}

// SetupSpec creates the first administrator.
type SetupSpec struct {
	Token    string `json:"token" maxLength:"255" doc:"The part of the link after setup#."`
	Name     string `json:"name"`
	Password string `json:"password" maxLength:"1024" doc:"At least 12 characters."`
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
	Ready bool        `json:"ready" doc:"Whether a cluster can be requested. That does not need the step administrator."`
	Steps []SetupStep `json:"steps"`
}

// Missing returns the steps that are not done.
func (s SetupStatus) Missing() []SetupStep {
	return slices.DeleteFunc(slices.Clone(s.Steps), func(step SetupStep) bool { return step.Done })
}

// SetupStep is one thing that a first cluster needs.
type SetupStep struct {
	ID      string `json:"id" enum:"administrator,host,subnet,image,cluster-type,installation,tenant,project"`
	Done    bool   `json:"done"`
	Message string `json:"message" doc:"What exists, or what is missing."`
	Command string `json:"command,omitempty" doc:"Command that does the step, with placeholders in upper case."`
	Action  string `json:"action,omitempty" doc:"Whom to ask or what to wait for, if there is no command for the caller."`
}
