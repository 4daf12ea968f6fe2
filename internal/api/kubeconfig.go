package api

import (
	"cmp"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/auth/kubeconfig"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// A downloaded kubeconfig must work without our command line, although a cluster's tokens last
// only minutes. kubectl can renew OpenID Connect tokens by itself, so the server offers the two
// endpoints that it needs for that. The client id is the id of the cluster.

const kubectlIssuer = "/v1/kubectl"

// Kubeconfig is a file for kubectl.
type Kubeconfig struct {
	FileName    string `json:"fileName"`
	Content     string `json:"content"`
	ExpiresTime int64  `json:"expiresTime" doc:"When it stops working, unless the session ends earlier. Milliseconds since the Unix epoch."`
}

// kubeconfigInput is the input of a download.
type kubeconfigInput struct {
	ID     string `path:"id"`
	origin string
	bearer bool
}

// Resolve implements huma.Resolver.
func (in *kubeconfigInput) Resolve(c huma.Context) []error {
	in.origin, in.bearer = "https://"+c.Host(), c.Header("Authorization") != ""
	return nil
}

func kubeconfigRoutes(s *server) {
	o := whilePaused(clusters.op("createKubeconfig", "POST /v1/clusters/{id}/kubeconfig", "Create a kubeconfig that works until your session ends"))
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *kubeconfigInput) (*answer[Kubeconfig], error) {
		k, err := newKubeconfig(ctx, s, in)
		return answered(ctx, s, k, err)
	})
	s.handle("GET "+kubectlIssuer+"/.well-known/openid-configuration", route{}, func(w http.ResponseWriter, r *http.Request) {
		issuer := originOf(r) + kubectlIssuer
		writeJSON(w, http.StatusOK, map[string]string{"issuer": issuer, "token_endpoint": issuer + "/token"})
	})
	s.handle("POST "+kubectlIssuer+"/token", route{}, func(w http.ResponseWriter, r *http.Request) {
		limitForm(w, r)
		c, err := renewCredential(s, r)
		if err != nil {
			refuseGrant(s, w, r, "invalid_grant", err)
			return
		}
		writeJSON(w, http.StatusOK, map[string]string{
			"token_type": "Bearer", "access_token": c.Token, "id_token": c.Token, "refresh_token": r.PostFormValue("refresh_token"),
		})
	})
}

func newKubeconfig(ctx context.Context, s *server, in *kubeconfigInput) (k Kubeconfig, err error) {
	cl, described, err := describeCluster(ctx, s, in.ID)
	if err != nil {
		return k, err
	}
	c, err := issueCredential(ctx, s, cl.ID, nil)
	if err != nil {
		return k, err
	}
	if !described.Has(model.FeatureKubeconfig) {
		return k, model.Errorf(model.CodeUnsupported, "clusters of type %s have no kubeconfig", cl.Type).
			WithAction("run 'pleiad cluster env %s'", cl.Name)
	}
	if c.Token == "" {
		return k, model.Errorf(model.CodeUnsupported, "cluster %s accepts only certificates, which only the command line can renew", cl.Name).
			WithAction("run 'pleiad cluster kubeconfig %s'", cl.Name)
	}
	user, expires, err := renewingUser(ctx, s, in, cl, c.Token)
	if err != nil {
		return k, err
	}
	content, err := kubeconfig.Render(c.Subject+"@"+cl.Name, &c, user)
	return Kubeconfig{cl.Name + ".kubeconfig", string(content), expires}, err
}

// renewingUser returns a kubeconfig's user whose token kubectl renews, and when that ends.
func renewingUser(ctx context.Context, s *server, in *kubeconfigInput, cl *model.Cluster, firstToken string) (user map[string]any, expires int64, err error) {
	trust, err := s.Authority.Trust()
	if err != nil {
		return nil, 0, err
	}
	// A cookie is good for the whole session, but a stolen access token must not buy more time.
	holder := rightsOf(ctx).Caller
	if !in.bearer {
		holder.Expires = holder.Expires.Add(accounts.SessionLifetime)
	}
	token, err := s.Browsers.IssueClusterToken(ctx, holder, cl)
	if err != nil {
		return nil, 0, err
	}
	noteOf(ctx).entry.Detail += ", renewed with token " + token.ID
	return map[string]any{"auth-provider": map[string]any{
		"name": "oidc",
		"config": map[string]any{
			"idp-issuer-url": in.origin + kubectlIssuer, "idp-certificate-authority-data": s.withCompanyCAs(trust.Bundle()),
			"client-id": cl.ID, "id-token": firstToken, "refresh-token": token.AccessToken,
		},
	}}, token.ExpiresTime, nil
}

// renewCredential treats the holder of a kubeconfig like a user who asks for a credential.
func renewCredential(s *server, r *http.Request) (c model.ClusterCredential, err error) {
	name, _, _ := r.BasicAuth()
	id := cmp.Or(name, r.PostFormValue("client_id"))
	holder, err := s.Browsers.ResumeForCluster(r.Context(), id, r.PostFormValue("refresh_token"))
	if e := model.AsError(err); e.Code.Status() == http.StatusUnauthorized { // kubectl shows no action
		err = model.Errorf(e.Code, "%s; sign in at %s and download the kubeconfig again", e.Message, originOf(r))
	}
	if err != nil {
		return c, err
	}
	caller, err := newRights(r.Context(), s.objects, holder)
	if err != nil {
		return c, err
	}
	rt := &noteOf(r.Context()).route
	rt.rule, rt.operation, rt.whilePaused = need(policy.Connect, clusters), "createClusterCredential", true
	ctx, err := authorize(s, *rt, r, caller, id)
	if err != nil {
		return c, err
	}
	return issueCredential(ctx, s, id, nil)
}
