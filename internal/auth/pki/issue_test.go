package pki

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
)

func TestIssue(t *testing.T) {
	issued := map[string]kind.Secret{}
	for _, r := range []kind.Request{
		{Name: "ca", CA: &kind.CARequest{CommonName: "kubernetes"}},
		{Name: "apiserver", Certificate: &kind.CertificateRequest{Issuer: "ca", CommonName: "kube-apiserver", Server: true,
			DNSNames: []string{"kubernetes.default.svc"}, IPs: []netip.Addr{netip.MustParseAddr("10.96.0.1")}}},
		{Name: "admin", Certificate: &kind.CertificateRequest{Issuer: "ca", CommonName: "kubernetes-admin", Organization: []string{"system:masters"}, Client: true}},
		{Name: "sa", KeyPair: true},
		{Name: "bootstrap", Token: "xxxxxx.xxxxxxxxxxxxxxxx"},
	} {
		s, err := Issue(r, issued, LeafValidity, now, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		issued[r.Name] = s
		if again, err := Issue(r, issued, LeafValidity, now, rand.Reader); err != nil || !reflect.DeepEqual(again, s) {
			t.Errorf("%s: got another secret the second time, error %v; want the same", r.Name, err)
		}
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(issued["ca"].Certificate)
	for name, use := range map[string]x509.ExtKeyUsage{"apiserver": x509.ExtKeyUsageServerAuth, "admin": x509.ExtKeyUsageClientAuth} {
		if _, err := tls.X509KeyPair(issued[name].Certificate, issued[name].Key); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		c := parse(t, issued[name].Certificate)
		if _, err := c.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{use}}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := parse(t, issued["apiserver"].Certificate).VerifyHostname("10.96.0.1"); err != nil {
		t.Error(err)
	}
	if s := issued["sa"]; s.Certificate != nil || !strings.Contains(string(s.PublicKey), "BEGIN PUBLIC KEY") {
		t.Errorf("got key pair with public key %s", s.PublicKey)
	}
	if s := issued["bootstrap"]; len(s.Token) != 23 || s.Key != nil {
		t.Error("the bootstrap token does not match the pattern")
	}
	for name, c := range map[string]struct {
		request kind.Request
		want    string
	}{
		"nothing":      {kind.Request{Name: "n"}, "exactly one secret (asks for 0)"},
		"two secrets":  {kind.Request{Name: "n", KeyPair: true, Token: "x"}, "exactly one secret (asks for 2)"},
		"no name":      {kind.Request{KeyPair: true}, "must have a name"},
		"no issuer":    {kind.Request{Name: "n", Certificate: &kind.CertificateRequest{Issuer: "other", CommonName: "n", Client: true}}, `issue n: its issuer "other" has not been issued`},
		"issuer no CA": {kind.Request{Name: "n", Certificate: &kind.CertificateRequest{Issuer: "admin", CommonName: "n", Client: true}}, "does not belong to an authority"},
		"no use":       {kind.Request{Name: "n", Certificate: &kind.CertificateRequest{Issuer: "ca", CommonName: "n"}}, "must be for a server, a client or both"},
		"fixed token":  {kind.Request{Name: "n", Token: "secret"}, "must have an x"},
		"unnamed CA":   {kind.Request{Name: "n", CA: &kind.CARequest{}}, "common name must not be empty"},
	} {
		if s, err := Issue(c.request, issued, LeafValidity, now, rand.Reader); err == nil || !strings.Contains(err.Error(), c.want) || !reflect.DeepEqual(s, kind.Secret{}) {
			t.Errorf("%s: got error %v, want %q", name, err, c.want)
		}
	}
}

func TestRenew(t *testing.T) {
	issued := map[string]kind.Secret{}
	issue := func(r kind.Request, at time.Time) kind.Secret {
		t.Helper()
		s, err := Issue(r, issued, 90*24*time.Hour, at, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		issued[r.Name] = s
		return s
	}
	issue(kind.Request{Name: "ca", CA: &kind.CARequest{CommonName: "ca"}}, now)
	server := kind.Request{Name: "server", Certificate: &kind.CertificateRequest{Issuer: "ca", CommonName: "server", Server: true}}
	first := issue(server, now)
	if end := parse(t, first.Certificate).NotAfter; !end.Equal(now.Add(90 * 24 * time.Hour)) {
		t.Errorf("got end %s, want 90 days from now", end)
	}
	if again := issue(server, now.Add(59*24*time.Hour)); !reflect.DeepEqual(again, first) {
		t.Error("the certificate was renewed after 59 of 90 days, want 60")
	}
	if again := issue(server, now.Add(60*24*time.Hour)); reflect.DeepEqual(again, first) {
		t.Error("the certificate was not renewed after 60 of 90 days")
	}
	lasting := kind.Request{Name: "lasting", Certificate: &kind.CertificateRequest{Issuer: "ca", CommonName: "lasting", Client: true, Lasting: true}}
	end := parse(t, issued["ca"].Certificate).NotAfter
	if s := issue(lasting, now); !parse(t, s.Certificate).NotAfter.Equal(end) || s.Renew != end.UnixMilli() {
		t.Error("a lasting certificate must be valid as long as its issuer")
	}
	// A certificate that expires with its issuer is not renewed early.
	if s := issue(kind.Request{Name: "late", Certificate: server.Certificate}, end.Add(-time.Hour)); s.Renew != end.UnixMilli() {
		t.Errorf("certificate that ends with its issuer: got renewal at %d, want %d", s.Renew, end.UnixMilli())
	}
}
