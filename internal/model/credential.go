package model

// ClusterUser is someone who asks for a credential for a cluster.
type ClusterUser struct {
	Caller
	// Role is the user's strongest role on the cluster: owner, contributor or viewer.
	Role Role
	// BreakGlass is set if the user asks for emergency access.
	BreakGlass *BreakGlassSpec
	// StableKey gives all certificates for the caller's token the same key, for clients that fetch
	// the key and the certificate separately.
	StableKey bool
}

// BreakGlassSpec requests a certificate with full access to a cluster, for emergencies.
type BreakGlassSpec struct {
	Reason     string `json:"reason" minLength:"1" maxLength:"500" doc:"Why the certificate is needed, for the audit log."`
	TTLSeconds int64  `json:"ttlSeconds,omitempty" minimum:"1" maximum:"28800" doc:"Lifetime. Default: one hour."`
}

// ClusterCredential lets one user connect to one cluster for a short time. It has either a token,
// or a certificate and its key. The server does not keep it.
type ClusterCredential struct {
	ID          string `json:"id" doc:"Id of the token, or SHA-256 of the certificate. It appears in the audit logs."`
	Subject     string `json:"subject"`
	Endpoint    string `json:"endpoint" doc:"URL of the cluster's API."`
	CA          string `json:"ca" doc:"CA of the cluster's API, PEM."`
	Token       string `json:"token,omitempty"`
	Certificate string `json:"certificate,omitempty" doc:"Client certificate, PEM."`
	Key         string `json:"key,omitempty" doc:"Private key of the certificate, PEM."`
	ExpiresTime int64  `json:"expiresTime" doc:"Milliseconds since the Unix epoch."`

	Environment *ClientEnvironment `json:"environment,omitempty" doc:"Settings for the cluster's own client."`
}
