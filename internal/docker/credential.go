package docker

import (
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// organization marks users' certificates, so that no other certificate of the CA is accepted as one.
	organization = "pleiad:docker"
	// projectPrefix starts a second organization, which names the project.
	projectPrefix = "project:"
	// credentialLifetime is that of a swarm's certificates.
	credentialLifetime = time.Hour
)

// Holder is what a client certificate says. It grants nothing by itself: each request has the current
// rights of the token.
type Holder struct {
	ProjectID, TokenID string
	Expires            time.Time
}

// IssueCredential returns a client certificate for a project, without the endpoint's address and CA. It stores nothing.
func (e *Endpoint) IssueCredential(projectID string, caller model.Caller) (c model.ClusterCredential, _ error) {
	if _, err := e.nodeImage(); err != nil {
		return c, err
	}
	trust, err := e.control.Authority.Trust()
	if err != nil {
		return c, err
	}
	leaf := pki.Leaf{CommonName: caller.TokenID, Organization: []string{organization, projectPrefix + projectID}, Client: true, Validity: credentialLifetime}
	pair, err := trust.Newest().Issue(leaf, e.Clock(), rand.Reader)
	if err != nil {
		return c, err
	}
	issued, err := pki.ParseCertificate(pair.Certificate)
	if err != nil {
		return c, err
	}
	return model.ClusterCredential{
		ID: pki.Fingerprint(issued.Raw), Subject: caller.Subject, ExpiresTime: issued.NotAfter.UnixMilli(),
		Certificate: string(pair.Certificate), Key: string(pair.Key),
	}, nil
}

// HolderOf reads the verified client certificate of a request. ok is false if it has none from IssueCredential.
func HolderOf(r *http.Request) (h Holder, ok bool) {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return h, false
	}
	c := r.TLS.VerifiedChains[0][0]
	h = Holder{TokenID: c.Subject.CommonName, Expires: c.NotAfter}
	for _, o := range c.Subject.Organization {
		if id, found := strings.CutPrefix(o, projectPrefix); found {
			h.ProjectID = id
		}
	}
	return h, slices.Contains(c.Subject.Organization, organization)
}
