package kubernetes

import (
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The controller signs users' tokens with a key that belongs to the cluster. An API server can
// get the public key only over HTTPS, so each control plane node serves it on its loopback
// interface. The API server thus depends on no replica of Pleiad, and not on the installation's CA.

const (
	// userPrefix keeps Pleiad's users and groups apart from those of Kubernetes.
	userPrefix = "pleiad:"
	// A credential ends with the user's access token, and so with Pleiad's knowledge of their
	// groups. The minimum leaves enough time to use it.
	minLifetime = time.Minute
	maxLifetime = 5 * time.Minute

	keyServerHost = "127.0.0.1"
	keyServerPort = "6442"
	keyServerURL  = "https://" + keyServerHost + ":" + keyServerPort
	keyServerRoot = "/etc/pleiad-keys"
	keyServerUnit = "pleiad-keys.service"
)

// Access describes a token whose first group is the user's role, as in manifests/roles.yaml.
func (Kind) Access(v kind.View, user model.ClusterUser) (kind.Access, error) {
	a := kind.Access{
		CA: secretCA, Name: user.Subject,
		// A provider's group cannot pose as a role, because its name contains a backslash.
		Groups:   append([]string{string(user.Role) + "s"}, user.Groups...),
		Lifetime: min(max(user.Expires.Sub(time.UnixMilli(v.Now)), minLifetime), maxLifetime),
	}
	switch {
	case user.BreakGlass != nil: // system:masters works even if the role bindings are broken
		a.Name, a.Groups = "break-glass:"+a.Name, []string{"system:masters"}
	case hardened(&v): // the API server adds the prefix
		a.SigningKey, a.Issuer = secretUserTokens, issuerOf(v.Cluster)
	default: // older API servers accept no tokens, so the user gets an equivalent certificate
		a.Name = userPrefix + a.Name
		for i := range a.Groups {
			a.Groups[i] = userPrefix + a.Groups[i]
		}
	}
	return a, nil
}

// issuerOf returns the issuer of a cluster's tokens. It is only a name, and is never resolved.
func issuerOf(c *model.Cluster) string { return "https://pleiad.local/clusters/" + c.ID }

// keyServerService uses only programs that all existing node images have.
const keyServerService = `[Unit]
Description=Public key that verifies the tokens of Pleiad's users
Before=kubelet.service
StartLimitIntervalSec=0

[Service]
ExecStart=/usr/bin/socat -T 30 \
  OPENSSL-LISTEN:` + keyServerPort + `,bind=` + keyServerHost + `,reuseaddr,fork,su=nobody,verify=0,cert=` + pkiDir + `/key-server.crt,key=` + pkiDir + `/key-server.key \
  "EXEC:busybox httpd -i -h ` + keyServerRoot + `"
Restart=always
RestartSec=1

[Install]
WantedBy=multi-user.target
`

// authenticationFiles returns the files that make an API server accept users' tokens.
func authenticationFiles(v *kind.View) []plan.File {
	issuer := issuerOf(v.Cluster)
	return []plan.File{
		{Path: "/etc/systemd/system/" + keyServerUnit, Mode: "0644", Content: []byte(keyServerService)},
		{Path: pkiDir + "/key-server.crt", Mode: "0644", Content: v.Secret(secretKeyServer).Certificate},
		{Path: pkiDir + "/key-server.key", Mode: "0600", Content: v.Secret(secretKeyServer).Key},
		{Path: keyServerRoot + "/keys.json", Mode: "0644", Content: userTokenKeys(v)},
		{Path: keyServerRoot + "/discovery.json", Mode: "0644", Content: mustJSON(object{"issuer": issuer, "jwks_uri": keyServerURL + "/keys.json"})},
		{Path: authenticationFile, Mode: "0644", Content: mustJSON(object{
			"apiVersion": apiServerConfigVersion,
			"kind":       "AuthenticationConfiguration",
			"jwt": []object{{
				"issuer": object{
					"url":                  issuer,
					"discoveryURL":         keyServerURL + "/discovery.json",
					"certificateAuthority": string(v.Keyring().Bundle(secretCA)),
					"audiences":            []string{v.Cluster.ID},
				},
				"claimMappings": object{
					"username": object{"claim": "sub", "prefix": userPrefix},
					"groups":   object{"claim": "groups", "prefix": userPrefix},
				},
			}},
		})},
	}
}

// keyServerSteps must come before the API server starts. It would otherwise refuse all tokens
// until its next attempt at discovery, ten seconds later.
func keyServerSteps() []plan.Step {
	return []plan.Step{
		{ID: "key-server", Title: "Serve the key that verifies users' tokens",
			Service:  &plan.Service{Unit: keyServerUnit, State: "started", Enable: true},
			LogUnits: []string{keyServerUnit}},
		{ID: "keys", Title: "Wait for the key that verifies users' tokens",
			Probe:    &plan.Probe{HTTP: &plan.HTTPProbe{URL: keyServerURL + "/keys.json", CAFile: pkiDir + "/ca.crt"}, IntervalMillis: 25},
			LogUnits: []string{keyServerUnit}},
	}
}
