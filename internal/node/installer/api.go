package installer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"
)

// API is a client for the few calls to Kubernetes that the installer needs. The status check runs
// in every cluster all day, so it must start much faster than kubectl. API is not safe for
// concurrent use.
type API struct {
	url       string
	client    *http.Client
	resources map[string]resource // by API version and kind
}

type resource struct {
	Name, Kind string
	Namespaced bool
}

// Connect returns a client for a kubeconfig in JSON with an embedded client certificate.
func Connect(kubeconfig string) (*API, error) {
	var config struct {
		Clusters [1]struct {
			Cluster struct {
				Server string
				CA     []byte `json:"certificate-authority-data"`
			}
		}
		Users [1]struct {
			User struct {
				Certificate []byte `json:"client-certificate-data"`
				Key         []byte `json:"client-key-data"`
			}
		}
	}
	if err := readJSON(kubeconfig, &config); err != nil {
		return nil, err
	}
	cluster, user := config.Clusters[0].Cluster, config.Users[0].User
	pair, err := tls.X509KeyPair(user.Certificate, user.Key)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", kubeconfig, err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(cluster.CA) {
		return nil, fmt.Errorf("%s has no CA", kubeconfig)
	}
	return newAPI(cluster.Server, &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}), nil
}

func newAPI(url string, config *tls.Config) *API {
	client := &http.Client{Timeout: 40 * time.Second, Transport: &http.Transport{TLSClientConfig: config}}
	return &API{url: url, client: client, resources: map[string]resource{}}
}

var errScope = errors.New("metadata.namespace must be set for namespaced types, and only for them")

// refusal is an answer of the API server other than success.
type refusal struct {
	code    int
	message string
}

func (r *refusal) Error() string { return cmp.Or(r.message, http.StatusText(r.code)) }

func isNotFound(err error) bool { return hasCode(err, http.StatusNotFound) }

func hasCode(err error, code int) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && r.code == code
}

// isTemporary includes "not found", because a new type is served a moment after its definition.
func isTemporary(err error) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && (r.code == http.StatusNotFound || r.code == http.StatusTooManyRequests || r.code > http.StatusInternalServerError)
}

const acceptJSON = "application/json"

func (a *API) do(ctx context.Context, method, path string, body []byte, answer any) error {
	return a.send(ctx, method, path, acceptJSON, body, answer)
}

func (a *API) send(ctx context.Context, method, path, accept string, body []byte, answer any) error {
	req, err := http.NewRequestWithContext(ctx, method, a.url+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Accept", accept)
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/apply-patch+yaml")
	}
	resp, err := a.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	defer io.Copy(io.Discard, resp.Body) //nolint:errcheck // only so that the connection is reused
	if resp.StatusCode < http.StatusMultipleChoices {
		return json.NewDecoder(resp.Body).Decode(answer)
	}
	var status struct{ Message string }
	if !strings.Contains(path, "/secrets/") { // the message may quote the secret, and viewers will see it
		_ = json.NewDecoder(resp.Body).Decode(&status) // without a message, the code is enough
	}
	return &refusal{resp.StatusCode, status.Message}
}

// call sends a request for one object.
func (a *API) call(ctx context.Context, method string, r ref, query string, body []byte, answer any) error {
	target, err := a.objectPath(ctx, r)
	if err != nil {
		return err
	}
	return a.do(ctx, method, target+query, body, answer)
}

// prefix returns the path of the object's API.
func (r ref) prefix() string {
	if r.APIVersion == "v1" {
		return "/api/v1"
	}
	return "/apis/" + r.APIVersion
}

func (a *API) objectPath(ctx context.Context, r ref) (string, error) {
	prefix := r.prefix()
	res, err := a.resource(ctx, prefix, r.Kind)
	if err != nil {
		return "", err
	}
	if res.Namespaced != (r.Namespace != "") {
		return "", errScope
	}
	if res.Namespaced {
		prefix += "/namespaces/" + url.PathEscape(r.Namespace)
	}
	return path.Join(prefix, res.Name, url.PathEscape(r.Name)), nil
}

func (a *API) resource(ctx context.Context, prefix, kind string) (resource, error) {
	if res, ok := a.resources[prefix+"/"+kind]; ok {
		return res, nil
	}
	var list struct{ Resources []resource }
	if err := a.do(ctx, http.MethodGet, prefix, nil, &list); err != nil && !isNotFound(err) {
		return resource{}, err
	}
	for _, res := range list.Resources {
		if !strings.Contains(res.Name, "/") { // not a subresource
			a.resources[prefix+"/"+res.Kind] = res
		}
	}
	if res, ok := a.resources[prefix+"/"+kind]; ok {
		return res, nil
	}
	return resource{}, &refusal{http.StatusNotFound, "the cluster has no such type in " + prefix}
}

func (a *API) get(ctx context.Context, r ref, answer any) error {
	return a.call(ctx, http.MethodGet, r, "", nil, answer)
}

// apply returns the object as the cluster has stored it.
func (a *API) apply(ctx context.Context, r ref, content []byte) (*live, error) {
	target, err := a.objectPath(ctx, r)
	if err != nil {
		return nil, err
	}
	var l live
	if err := a.send(ctx, http.MethodPatch, target+"?force=true&fieldManager="+fieldManager, accept(r, acceptMetadata), content, &l); err != nil {
		return nil, err
	}
	return &l, nil
}

// delete deletes the object with this UID. It succeeds if there is none, even if another has its name.
func (a *API) delete(ctx context.Context, r ref, uid string) error {
	options := fmt.Appendf(nil, `{"propagationPolicy": "Background", "preconditions": {"uid": %q}}`, uid)
	if err := a.call(ctx, http.MethodDelete, r, "", options, &struct{}{}); !isNotFound(err) && !hasCode(err, http.StatusConflict) {
		return err
	}
	return nil
}
