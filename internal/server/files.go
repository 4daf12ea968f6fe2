package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp"
)

// expiryWarning is how long before its end a company's certificate causes a warning.
const expiryWarning = 14 * 24 * time.Hour

// files holds what a server reads from the operator's files, and can reload. It is safe for concurrent use.
type files struct {
	providers idp.Reloadable
	company   atomic.Pointer[companyCertificate]
	etcd      atomic.Pointer[tls.Certificate]
}

// load reads all files that the options name. If one of them is unusable, it changes nothing.
func (f *files) load(o *Options) error {
	providers, providersErr := o.providers()
	if providersErr != nil {
		providersErr = fmt.Errorf("identity providers in %s: %w", o.IdentityProviders, providersErr)
	}
	company, companyErr := o.loadCompanyCertificate(time.Now())
	etcd, etcdErr := o.etcdTLS()
	if err := errors.Join(providersErr, companyErr, etcdErr); err != nil {
		return err
	}
	f.providers.Replace(providers)
	f.company.Store(company)
	if etcd != nil && len(etcd.Certificates) > 0 {
		f.etcd.Store(&etcd.Certificates[0])
	}
	if company != nil && time.Until(company.Leaf.NotAfter) < expiryWarning {
		o.Logger.Warn("the company's certificate expires soon; renew it and reload the server", "file", o.TLSCert, "expires", company.Leaf.NotAfter)
	}
	return nil
}

// followEtcdCertificate makes new connections to etcd use the client certificate of the last load.
func (f *files) followEtcdCertificate(config *tls.Config) {
	if f.etcd.Load() != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return f.etcd.Load(), nil }
	}
}

// Check reports whether the certificates and identity providers that the options name are usable.
// It writes nothing, so it also works next to a running server.
func Check(o Options) error { return new(files).load(&o) }

// Running is a server that accepts requests.
type Running struct {
	// SetupLink is the one-time link that creates the first administrator, or "" if there is one.
	// It is a secret. The server has also written it to SetupLinkFile.
	SetupLink, SetupLinkFile string

	files       *files
	certificate *servingCertificate
}

// Reload reads the identity providers and certificates that the options name, and ignores the other
// options. Open connections and sessions stay. After an error, the server keeps all that it had.
func (r *Running) Reload(o Options) error {
	if err := r.files.load(&o); err != nil {
		return err
	}
	r.certificate.refresh()
	return nil
}
