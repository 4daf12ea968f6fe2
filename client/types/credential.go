// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// BreakGlassSpec requests a certificate with full access to a cluster, for emergencies.
type BreakGlassSpec struct {
	// Why the certificate is needed, for the audit log.
	Reason string `json:"reason"`
	// Lifetime. Default: one hour.
	TTLSeconds int64 `json:"ttlSeconds,omitempty"`
}

// ClusterCredential lets one user connect to one cluster for a short time. It has either a token,
// or a certificate and its key. The server does not keep it.
type ClusterCredential struct {
	// Id of the token, or SHA-256 of the certificate. It appears in the audit logs.
	ID      string `json:"id"`
	Subject string `json:"subject"`
	// URL of the cluster's API.
	Endpoint string `json:"endpoint"`
	// CA of the cluster's API, PEM.
	CA    string `json:"ca"`
	Token string `json:"token,omitempty"`
	// Client certificate, PEM.
	Certificate string `json:"certificate,omitempty"`
	// Private key of the certificate, PEM.
	Key string `json:"key,omitempty"`
	// Milliseconds since the Unix epoch.
	ExpiresTime int64 `json:"expiresTime"`
	// Settings for the cluster's own client.
	Environment *ClientEnvironment `json:"environment,omitempty"`
}
