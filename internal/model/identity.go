package model

import "time"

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

// FirstAdministrator is the built-in user whose token a server writes to its data directory.
const FirstAdministrator = "admin"

// Caller is the authenticated sender of a request.
type Caller struct {
	Subject string    `json:"subject" doc:"Principal of the user or service account."`
	Groups  []string  `json:"groups,omitempty" doc:"Principals of the user's groups."`
	Admin   bool      `json:"firstAdministrator,omitempty" doc:"Whether this is the built-in administrator, who needs no role."`
	TokenID string    `json:"tokenId"`
	Expires time.Time `json:"-"`
}

// User is a local user, who logs in with a password that Pleiad checks itself.
type User struct {
	Meta
	Disabled bool `json:"disabled"`
	// Password is never part of an answer.
	Password PasswordHash `json:"password,omitzero" hidden:"true"`
}

// PasswordHash is an Argon2id hash with its parameters.
type PasswordHash struct {
	Salt      []byte `json:"salt"`
	Key       []byte `json:"key"`
	Passes    int    `json:"passes"`
	MemoryKiB int    `json:"memoryKib"`
}

// UserCreateSpec creates a local user.
type UserCreateSpec struct {
	Name     string `json:"name"`
	Password string `json:"password" maxLength:"1024" doc:"At least 12 characters."`
}

// UserUpdateSpec changes a local user. Omitted fields stay unchanged.
type UserUpdateSpec struct {
	Password string `json:"password,omitempty" maxLength:"1024"`
	Disabled *bool  `json:"disabled,omitempty"`
}

// PasswordChangeSpec changes the caller's own password.
type PasswordChangeSpec struct {
	Password    string `json:"password" maxLength:"1024" doc:"The current password."`
	NewPassword string `json:"newPassword" maxLength:"1024"`
}

// ServiceAccount is the identity of a program that works in a project.
type ServiceAccount struct {
	Meta
	ProjectID string `json:"projectId"`
	Principal string `json:"principal" doc:"Name of the account in role bindings and in the audit log."`
}

// ServiceAccountCreateSpec creates a service account.
type ServiceAccountCreateSpec struct {
	Name string `json:"name"`
	Role Role   `json:"role,omitempty" enum:"contributor,viewer" doc:"Role on the project. Default: none."`
}

// TokenSpec describes a new access token.
type TokenSpec struct {
	Name       string `json:"name,omitempty" maxLength:"63" doc:"What the token is for."`
	TTLSeconds int64  `json:"ttlSeconds,omitempty" minimum:"1" maximum:"31622400" doc:"Lifetime. Default: one day."`
}

// TokenCreateSpec requests an access token for a user.
type TokenCreateSpec struct {
	TokenSpec
	Subject string `json:"subject,omitempty" doc:"User that the token is for. Default: the caller."`
}

// Token is an access token. It is returned once; the server keeps only a TokenRecord.
type Token struct {
	ID           string `json:"id,omitempty" doc:"Id for listing and revoking the token."`
	AccessToken  string `json:"accessToken"`
	RefreshToken string `json:"refreshToken,omitempty" doc:"Renews the access token of a session."`
	Subject      string `json:"subject"`
	ExpiresTime  int64  `json:"expiresTime" doc:"Milliseconds since the Unix epoch."`
}

// TokenRecord describes a token, or the session that a login has started.
type TokenRecord struct {
	Meta
	Subject          string   `json:"subject"`
	Groups           []string `json:"groups,omitempty"`
	Session          bool     `json:"session,omitempty"`
	ParentID         string   `json:"parentId,omitempty" doc:"Token that this one was derived from, and ends with."`
	ServiceAccountID string   `json:"serviceAccountId,omitempty"`
	ProjectID        string   `json:"projectId,omitempty" doc:"Project of the service account."`
	IssuedBy         string   `json:"issuedBy,omitempty"`
	ExpiresTime      int64    `json:"expiresTime"`
	LastUsedTime     int64    `json:"lastUsedTime,omitempty" doc:"Accurate to a minute."`
	RevokedTime      int64    `json:"revokedTime,omitempty"`
	ConfirmedTime    int64    `json:"confirmedTime,omitempty" doc:"When the user and the groups of a session were last confirmed."`
	// Hash is the SHA-256 of the token, or of a session's refresh token. Upstream is what the
	// identity provider needs to confirm the user again. Neither is ever part of an answer.
	Hash     []byte `json:"hash,omitempty" hidden:"true"`
	Upstream string `json:"upstream,omitempty" hidden:"true"`
	// UpstreamFlow chooses the client that Upstream was issued to, and UpstreamSubject is the
	// user's id at an OpenID Connect provider.
	UpstreamFlow    string `json:"upstreamFlow,omitempty" hidden:"true"`
	UpstreamSubject string `json:"upstreamSubject,omitempty" hidden:"true"`
}

// IdentityProvider is an external service that users can log in with.
type IdentityProvider struct {
	Name        string `json:"name"`
	Type        string `json:"type" enum:"oidc,ldap"`
	RedirectURI string `json:"redirectUri,omitempty" doc:"Loopback URI that the provider knows for logins on the command line. Without a port, any port will do."`
}

// LoginStartSpec starts a login with an OpenID Connect provider.
type LoginStartSpec struct {
	Provider      string `json:"provider" maxLength:"63"`
	RedirectURI   string `json:"redirectUri,omitempty" maxLength:"255" doc:"http://127.0.0.1:PORT/callback, or the same with localhost. Without it, the login uses a device code."`
	State         string `json:"state,omitempty" maxLength:"255"`
	CodeChallenge string `json:"codeChallenge,omitempty" maxLength:"255" doc:"PKCE challenge, method S256."`
}

// LoginPrompt tells the user where to log in.
type LoginPrompt struct {
	URL             string `json:"url"`
	UserCode        string `json:"userCode,omitempty"`
	DeviceCode      string `json:"deviceCode,omitempty"`
	IntervalSeconds int64  `json:"intervalSeconds,omitempty" doc:"Time between attempts to log in with the device code."`
}

// LoginSpec holds one proof of identity: a name and password, an authorization code, a device
// code or a refresh token.
type LoginSpec struct {
	Username     string `json:"username,omitempty" maxLength:"255" doc:"NAME of a local user, or NAME@PROVIDER or PROVIDER\\NAME for LDAP."`
	Password     string `json:"password,omitempty" maxLength:"1024"`
	Provider     string `json:"provider,omitempty" maxLength:"63" doc:"OpenID Connect provider that issued code or deviceCode."`
	Code         string `json:"code,omitempty"`
	CodeVerifier string `json:"codeVerifier,omitempty"`
	RedirectURI  string `json:"redirectUri,omitempty" maxLength:"255"`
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
	User string `json:"user" doc:"Principal of the caller. If a login failed, the name that was tried."`
	// AttemptedUser is stored instead of User, so that strangers cannot use up a user's share of the log.
	AttemptedUser string `json:"attemptedUser,omitempty" doc:"Name that a caller claimed without proving it."`
	TokenID       string `json:"tokenId,omitempty"`
	Source        string `json:"source,omitempty" doc:"IP address that the request came from."`
	Replica       string `json:"replica"`
	RequestID     string `json:"requestId,omitempty"`
	Operation     string `json:"operation" example:"deleteCluster"`
	Object        Entity `json:"object,omitzero"`
	// ObjectName keeps the entry readable after the object is gone.
	ObjectName string `json:"objectName,omitempty"`
	Detail     string `json:"detail,omitempty" doc:"The roles, token or login name concerned."`
	Status     int    `json:"status" doc:"HTTP status of the answer, or 0 if a change was stored but not yet its answer."`
	Error      Code   `json:"error,omitempty"`
	TaskID     string `json:"taskId,omitempty"`
}

// CAHeader is in every answer. It has the fingerprint of the installation's CA and, during a
// rotation, a comma and that of the next one.
const CAHeader = "Pleiad-Ca"

// CAStatus describes the installation's CA and the progress of its rotation.
type CAStatus struct {
	Fingerprint     string   `json:"fingerprint"`
	NextFingerprint string   `json:"nextFingerprint,omitempty" doc:"Set during a rotation."`
	PendingNodes    []string `json:"pendingNodes,omitempty" doc:"Nodes that have not saved the next CA yet."`
}

// CAFinishOperation finishes the rotation of the CA.
type CAFinishOperation struct {
	Force bool `json:"force,omitempty" doc:"Finish although the pending nodes will lose contact."`
}

// OwnCAProtocol is a name that a client adds to its TLS application protocols (ALPN) to ask for
// the certificate from Pleiad's own CA, even if the server has a company's certificate for the
// same host name. No server selects it.
const OwnCAProtocol = "pleiad-ca"
