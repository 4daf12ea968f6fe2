package kubernetes

import (
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/plan"
)

// tokenTTL is the lifetime of the first bootstrap token. It matters only if some workers
// never join, because the token is removed after all have joined. A later token is valid
// for up to two days and is renewed daily.
const tokenTTL = 24 * time.Hour

// tokenGroup is the group that kubeadm init allows to request certificates for kubelets.
const tokenGroup = "system:bootstrappers:kubeadm:default-node-token"

// tokenSecret is the Secret in which Kubernetes stores a bootstrap token.
type tokenSecret struct {
	typeMeta
	Metadata objectMeta        `json:"metadata"`
	Type     string            `json:"type"`
	Data     map[string][]byte `json:"data"`
}

type objectMeta struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
}

// tokenObject splits a token and returns the name of its Secret, which contains the token's
// public id.
func tokenObject(token string) (name, id, secret string) {
	id, secret, _ = strings.Cut(token, ".")
	return "bootstrap-token-" + id, id, secret
}

// makeToken returns the step that creates the token in the cluster.
func makeToken(token string, expires time.Time) *plan.Step {
	name, id, secret := tokenObject(token)
	return &plan.Step{ID: stepToken, Title: "Let new workers join",
		Command: &plan.Command{
			Argv: []string{"kubectl", "--kubeconfig", adminConf, "apply", "--server-side", "--force-conflicts",
				"--field-manager", "pleiad", "--filename", "-"},
			Stdin: mustJSON(tokenSecret{
				typeMeta: typeMeta{"v1", "Secret"},
				Metadata: objectMeta{Name: name, Namespace: "kube-system"},
				Type:     "bootstrap.kubernetes.io/token",
				Data: map[string][]byte{
					"token-id":                       []byte(id),
					"token-secret":                   []byte(secret),
					"expiration":                     []byte(expires.UTC().Format(time.RFC3339)),
					"usage-bootstrap-authentication": []byte("true"),
					"usage-bootstrap-signing":        []byte("true"),
					"auth-extra-groups":              []byte(tokenGroup),
				},
			}),
		}}
}

// removeToken returns the step that deletes the token.
func removeToken(token string) *plan.Step {
	name, _, _ := tokenObject(token)
	return &plan.Step{ID: stepToken, Title: "Remove the bootstrap token",
		Command: &plan.Command{Argv: []string{"kubectl", "--kubeconfig", adminConf, "--namespace", "kube-system",
			"delete", "secret", name, "--ignore-not-found"}}}
}
