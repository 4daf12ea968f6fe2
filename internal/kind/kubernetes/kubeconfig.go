package kubernetes

import (
	"encoding/json"
	"fmt"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// kubeconfig is a kubectl configuration file.
type kubeconfig struct {
	APIVersion     string              `json:"apiVersion"`
	Kind           string              `json:"kind"`
	Clusters       []kubeconfigCluster `json:"clusters"`
	Users          []kubeconfigUser    `json:"users"`
	Contexts       []kubeconfigContext `json:"contexts"`
	CurrentContext string              `json:"current-context"`
}

type kubeconfigCluster struct {
	Name    string `json:"name"`
	Cluster struct {
		Server string `json:"server"`
		CAData []byte `json:"certificate-authority-data"`
	} `json:"cluster"`
}

type kubeconfigUser struct {
	Name string         `json:"name"`
	User kubeconfigAuth `json:"user"`
}

// kubeconfigAuth has either a certificate and key, or their file.
type kubeconfigAuth struct {
	CertificateData []byte `json:"client-certificate-data,omitempty"`
	KeyData         []byte `json:"client-key-data,omitempty"`
	Certificate     string `json:"client-certificate,omitempty"`
	Key             string `json:"client-key,omitempty"`
}

type kubeconfigContext struct {
	Name    string `json:"name"`
	Context struct {
		Cluster string `json:"cluster"`
		User    string `json:"user"`
	} `json:"context"`
}

// newKubeconfig returns a kubeconfig with one cluster, one user and one context, named as
// by kubeadm.
func newKubeconfig(c *model.Cluster, server string, ca []byte, user string, auth kubeconfigAuth) kubeconfig {
	context := user + "@" + c.InternalName()
	cluster := kubeconfigCluster{Name: c.InternalName()}
	cluster.Cluster.Server = server
	cluster.Cluster.CAData = ca
	ctx := kubeconfigContext{Name: context}
	ctx.Context.Cluster = c.InternalName()
	ctx.Context.User = user
	return kubeconfig{
		APIVersion:     "v1",
		Kind:           "Config",
		Clusters:       []kubeconfigCluster{cluster},
		Users:          []kubeconfigUser{{Name: user, User: auth}},
		Contexts:       []kubeconfigContext{ctx},
		CurrentContext: context,
	}
}

// clientConfig returns a kubeconfig that contains a client certificate and its key.
func clientConfig(c *model.Cluster, server string, ca []byte, user string, client kind.Secret) kubeconfig {
	return newKubeconfig(c, server, ca, user, kubeconfigAuth{CertificateData: client.Certificate, KeyData: client.Key})
}

// json encodes the kubeconfig for programs on nodes.
func (k kubeconfig) json() []byte { return mustJSON(k) }

// mustJSON encodes our own plain structs, which cannot fail. Programs that read YAML also
// accept JSON, which is ten times faster to encode. That matters because each decision
// encodes the files of all nodes.
func mustJSON(v any) []byte {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		panic(fmt.Sprintf("rendering %T: %v", v, err))
	}
	return append(b, '\n')
}
