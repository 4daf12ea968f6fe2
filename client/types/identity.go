// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Codes of errors about users and their tokens.
const (
	CodeUserNotFound           Code = "UserNotFound"
	CodeServiceAccountNotFound Code = "ServiceAccountNotFound"
	CodeTokenNotFound          Code = "TokenNotFound"
	CodeAuditEntryNotFound     Code = "AuditEntryNotFound"
	CodeLoginFailed            Code = "LoginFailed"         // the credentials were refused
	CodeLoginPending           Code = "LoginPending"        // the user has not confirmed the device code yet
	CodeProviderUnavailable    Code = "ProviderUnavailable" // the identity provider does not answer
)

// Caller is the authenticated sender of a request.
type Caller struct {
	// Principal of the user or service account.
	Subject string `json:"subject"`
	// Principals of the user's groups.
	Groups []string `json:"groups,omitempty"`
	// Whether this is the built-in administrator, who needs no role.
	Admin   bool   `json:"firstAdministrator,omitempty"`
	TokenID string `json:"tokenId"`
}

// User is a local user, who logs in with a password that Pleiad checks itself.
type User struct {
	Meta
	Disabled bool `json:"disabled"`
}

// UserCreateSpec creates a local user.
type UserCreateSpec struct {
	Name string `json:"name"`
	// At least 12 characters.
	Password string `json:"password"`
}

// UserUpdateSpec changes a local user. Omitted fields stay unchanged.
type UserUpdateSpec struct {
	Password string `json:"password,omitempty"`
	Disabled *bool  `json:"disabled,omitempty"`
}

// PasswordChangeSpec changes the caller's own password.
type PasswordChangeSpec struct {
	// The current password.
	Password    string `json:"password"`
	NewPassword string `json:"newPassword"`
}

// ServiceAccount is the identity of a program that works in a project.
type ServiceAccount struct {
	Meta
	ProjectID string `json:"projectId"`
	// Name of the account in role bindings and in the audit log.
	Principal string `json:"principal"`
}

// ServiceAccountCreateSpec creates a service account.
type ServiceAccountCreateSpec struct {
	Name string `json:"name"`
	// Role on the project. Default: none.
	// Values: contributor, viewer.
	Role Role `json:"role,omitempty"`
}

// TokenSpec describes a new access token.
type TokenSpec struct {
	// What the token is for.
	Name string `json:"name,omitempty"`
	// Lifetime. Default: one day.
	TTLSeconds int64 `json:"ttlSeconds,omitempty"`
}

// TokenCreateSpec requests an access token for a user.
type TokenCreateSpec struct {
	TokenSpec
	// User that the token is for. Default: the caller.
	Subject string `json:"subject,omitempty"`
}

// Token is an access token. It is returned once; the server keeps only a TokenRecord.
type Token struct {
	// Id for listing and revoking the token.
	ID          string `json:"id,omitempty"`
	AccessToken string `json:"accessToken"`
	// Renews the access token of a session.
	RefreshToken string `json:"refreshToken,omitempty"`
	Subject      string `json:"subject"`
	// Milliseconds since the Unix epoch.
	ExpiresTime int64 `json:"expiresTime"`
}

// TokenRecord describes a token, or the session that a login has started.
type TokenRecord struct {
	Meta
	Subject string   `json:"subject"`
	Groups  []string `json:"groups,omitempty"`
	Session bool     `json:"session,omitempty"`
	// Token that this one was derived from, and ends with.
	ParentID         string `json:"parentId,omitempty"`
	ServiceAccountID string `json:"serviceAccountId,omitempty"`
	// Project of the service account.
	ProjectID   string `json:"projectId,omitempty"`
	IssuedBy    string `json:"issuedBy,omitempty"`
	ExpiresTime int64  `json:"expiresTime"`
	// Accurate to a minute.
	LastUsedTime int64 `json:"lastUsedTime,omitempty"`
	RevokedTime  int64 `json:"revokedTime,omitempty"`
	// When the user and the groups of a session were last confirmed.
	ConfirmedTime int64 `json:"confirmedTime,omitempty"`
}

// IdentityProvider is an external service that users can log in with.
type IdentityProvider struct {
	Name string `json:"name"`
	// Values: oidc, ldap.
	Type string `json:"type"`
	// Loopback URI that the provider knows for logins on the command line. Without a port, any port will do.
	RedirectURI string `json:"redirectUri,omitempty"`
}

// LoginStartSpec starts a login with an OpenID Connect provider.
type LoginStartSpec struct {
	Provider string `json:"provider"`
	// http://127.0.0.1:PORT/callback, or the same with localhost. Without it, the login uses a device code.
	RedirectURI string `json:"redirectUri,omitempty"`
	State       string `json:"state,omitempty"`
	// PKCE challenge, method S256.
	CodeChallenge string `json:"codeChallenge,omitempty"`
}

// LoginPrompt tells the user where to log in.
type LoginPrompt struct {
	URL        string `json:"url"`
	UserCode   string `json:"userCode,omitempty"`
	DeviceCode string `json:"deviceCode,omitempty"`
	// Time between attempts to log in with the device code.
	IntervalSeconds int64 `json:"intervalSeconds,omitempty"`
}

// LoginSpec holds one proof of identity: a name and password, an authorization code, a device
// code or a refresh token.
type LoginSpec struct {
	// NAME of a local user, or NAME@PROVIDER or PROVIDER\NAME for LDAP.
	Username string `json:"username,omitempty"`
	Password string `json:"password,omitempty"`
	// OpenID Connect provider that issued code or deviceCode.
	Provider     string `json:"provider,omitempty"`
	Code         string `json:"code,omitempty"`
	CodeVerifier string `json:"codeVerifier,omitempty"`
	RedirectURI  string `json:"redirectUri,omitempty"`
	DeviceCode   string `json:"deviceCode,omitempty"`
	RefreshToken string `json:"refreshToken,omitempty"`
}

// Decision says whether the caller has a permission.
type Decision struct {
	Allowed bool   `json:"allowed"`
	Refusal *Error `json:"refusal,omitempty"`
}

// AuditEntry records a request that changes something or hands out credentials.
type AuditEntry struct {
	Meta
	// Principal of the caller. If a login failed, the name that was tried.
	User string `json:"user"`
	// Name that a caller claimed without proving it.
	AttemptedUser string `json:"attemptedUser,omitempty"`
	TokenID       string `json:"tokenId,omitempty"`
	// IP address that the request came from.
	Source    string `json:"source,omitempty"`
	Replica   string `json:"replica"`
	RequestID string `json:"requestId,omitempty"`
	Operation string `json:"operation"`
	Object    Entity `json:"object,omitzero"`
	// ObjectName keeps the entry readable after the object is gone.
	ObjectName string `json:"objectName,omitempty"`
	// The roles, token or login name concerned.
	Detail string `json:"detail,omitempty"`
	// HTTP status of the answer, or 0 if a change was stored but not yet its answer.
	Status int    `json:"status"`
	Error  Code   `json:"error,omitempty"`
	TaskID string `json:"taskId,omitempty"`
}

// CAHeader is in every answer. It has the fingerprint of the installation's CA and, during a
// rotation, a comma and that of the next one.
const CAHeader = "Pleiad-Ca"

// CAStatus describes the installation's CA and the progress of its rotation.
type CAStatus struct {
	Fingerprint string `json:"fingerprint"`
	// Set during a rotation.
	NextFingerprint string `json:"nextFingerprint,omitempty"`
	// Nodes that have not saved the next CA yet.
	PendingNodes []string `json:"pendingNodes,omitempty"`
}

// CAFinishOperation finishes the rotation of the CA.
type CAFinishOperation struct {
	// Finish although the pending nodes will lose contact.
	Force bool `json:"force,omitempty"`
}

// OwnCAProtocol is a name that a client adds to its TLS application protocols (ALPN) to ask for
// the certificate from Pleiad's own CA, even if the server has a company's certificate for the
// same host name. No server selects it.
const OwnCAProtocol = "pleiad-ca"
