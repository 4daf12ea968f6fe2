// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ProviderCheckSpec asks what an identity provider says about a user. With neither a user nor a
// code, it checks only the connection.
type ProviderCheckSpec struct {
	Provider string `json:"provider"`
	// Name at the provider. For OpenID Connect, the user must have a session.
	Username string `json:"username,omitempty"`
	// Authorization code of a login that was started for this check.
	Code         string `json:"code,omitempty"`
	CodeVerifier string `json:"codeVerifier,omitempty"`
	RedirectURI  string `json:"redirectUri,omitempty"`
	// Device code of a login that was started for this check.
	DeviceCode string `json:"deviceCode,omitempty"`
}

// ProviderCheck is what an identity provider says about a user, and what follows from it.
type ProviderCheck struct {
	Findings []Finding        `json:"findings"`
	Answers  []ProviderAnswer `json:"answers,omitempty"`
	// Principal of the user, if the provider's answer allows a login.
	Subject string `json:"subject,omitempty"`
	// Principals of the user's groups.
	Groups []string `json:"groups,omitempty"`
	// Role bindings of the user and of their groups.
	Roles []Grant `json:"roles,omitempty"`
}

// ProviderAnswer is a claim of an OpenID Connect provider, or an attribute in a directory.
type ProviderAnswer struct {
	Source string `json:"source"`
	Name   string `json:"name"`
	Value  string `json:"value"`
}
