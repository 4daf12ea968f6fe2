package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/auth/kubeconfig"
	"github.com/pleiad/pleiad/internal/model"
)

// Clients of v0.3.0 fetch their credentials as files, with GET. These routes issue the same
// credentials as the POST routes do, and are audited like them.

const (
	kubeconfigFile = "kubeconfig"
	yamlType       = "application/yaml"
	pemType        = "application/x-pem-file"
)

type accessFileInput struct {
	ID       string `path:"id"`
	File     string `path:"file" maxLength:"63" doc:"kubeconfig, or ca.pem, cert.pem or key.pem if the type has the feature certificates."`
	download kubeconfigInput
}

// Resolve implements huma.Resolver.
func (in *accessFileInput) Resolve(c huma.Context) []error {
	in.download.ID = in.ID
	return in.download.Resolve(c)
}

type accessFile struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func accessFileRoutes(s *server) {
	serve := func(ctx context.Context, in *kubeconfigInput, name, contentType string) (*accessFile, error) {
		content, err := newAccessFile(ctx, s, in, name)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &accessFile{contentType, content}, nil
	}
	o := clusters.op("getKubeconfig", "GET /v1/clusters/{id}/kubeconfig", "Download a kubeconfig that works until your token ends")
	huma.Register(s.huma, answersText(o, yamlType), func(ctx context.Context, in *kubeconfigInput) (*accessFile, error) {
		return serve(ctx, in, kubeconfigFile, yamlType)
	})
	o = clusters.op("getAccessFile", "GET /v1/clusters/{id}/access/{file}", "Download one file of your credential for a cluster")
	o.Description = "cert.pem and key.pem match if you fetch them with the same token."
	huma.Register(s.huma, answersText(o, pemType), func(ctx context.Context, in *accessFileInput) (*accessFile, error) {
		return serve(ctx, &in.download, in.File, pemType)
	})
}

func answersText(o huma.Operation, contentType string) huma.Operation {
	o.DefaultStatus = http.StatusOK
	o.Responses = map[string]*huma.Response{"200": {
		Description: "The file.",
		Content:     map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString}}},
	}}
	return o
}

func newAccessFile(ctx context.Context, s *server, in *kubeconfigInput, name string) ([]byte, error) {
	cl, k, err := describeCluster(ctx, s, in.ID)
	if err != nil {
		return nil, err
	}
	if k.Has(model.FeatureKubeconfig) && name == kubeconfigFile {
		return standaloneKubeconfig(ctx, s, in, cl)
	}
	part := certificateFiles[name]
	if !k.Has(model.FeatureCertificates) || part == nil {
		return nil, model.Errorf(model.CodeNotFound, "a cluster of type %s has no file %q", cl.Type, model.Clip(name)).
			WithAction("ask for kubeconfig, or for ca.pem, cert.pem or key.pem if the type uses certificates; 'pleiad cluster env CLUSTER' sets up any client")
	}
	c, err := issueCredentialAs(ctx, s, cl.ID, model.ClusterUser{StableKey: true})
	if err != nil {
		return nil, err
	}
	noteOf(ctx).entry.Detail += ", file " + name
	return []byte(part(c)), nil
}

// certificateFiles has the parts of a credential by the names that clients such as docker expect.
var certificateFiles = map[string]func(model.ClusterCredential) string{
	"ca.pem":   func(c model.ClusterCredential) string { return c.CA },
	"cert.pem": func(c model.ClusterCredential) string { return c.Certificate },
	"key.pem":  func(c model.ClusterCredential) string { return c.Key },
}

// standaloneKubeconfig returns a kubeconfig that needs only kubectl. Its entries have the names of
// v0.3.0, which scripts pass to kubectl; the credential alone decides who the user is.
func standaloneKubeconfig(ctx context.Context, s *server, in *kubeconfigInput, cl *model.Cluster) ([]byte, error) {
	c, err := issueCredential(ctx, s, cl.ID, nil)
	if err != nil {
		return nil, err
	}
	names := kubeconfig.Names{Cluster: cl.Name, User: "kubernetes-admin", Context: "kubernetes-admin@" + cl.Name}
	if c.Token == "" {
		return names.Render(&c, kubeconfig.CertificateUser(&c))
	}
	user, _, err := renewingUser(ctx, s, in, cl, c.Token)
	if err != nil && model.AsError(err).Code == model.CodeQuotaError {
		// A script that fetches the file on every run can use up its tokens, and must not fail then.
		user, err = map[string]any{"token": c.Token}, nil
	}
	if err != nil {
		return nil, err
	}
	return names.Render(&c, user)
}
