package server

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
)

// The certificate is renewed after two thirds of its lifetime. If that fails, the old one
// stays in use.
func TestServingCertificate(t *testing.T) {
	now := wholeSeconds()
	id := installation(t, &now)
	names, failure := []string{"one.example", "127.0.0.1", "127.0.0.1"}, error(nil)
	s, err := newServingCertificate(id, filepath.Join(t.TempDir(), "server.pem"), func() ([]string, error) { return names, failure }, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	config := s.tlsConfig()
	current := func() *tls.Certificate {
		t.Helper()
		c, err := config.GetCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		if !now.Before(c.Leaf.NotAfter) {
			t.Fatalf("at %s: got a certificate that expired at %s", now, c.Leaf.NotAfter)
		}
		return c
	}
	first := current()
	if len(first.Certificate) != 2 || !slices.Equal(first.Leaf.DNSNames, []string{"one.example"}) || fmt.Sprint(first.Leaf.IPAddresses) != "[127.0.0.1]" {
		t.Errorf("got %d certificates for %v and %v, want 2 for one.example and 127.0.0.1", len(first.Certificate), first.Leaf.DNSNames, first.Leaf.IPAddresses)
	}
	issued := now
	now = issued.Add(pki.LeafValidity*2/3 - time.Second)
	if current() != first {
		t.Error("the certificate was renewed before two thirds of its lifetime")
	}
	now, failure = issued.Add(pki.LeafValidity*2/3), errors.New("no addresses")
	if current() != first {
		t.Error("got another certificate although the renewal failed")
	}
	names, failure = []string{"two.example"}, nil
	second := current()
	if second == first || !slices.Equal(second.Leaf.DNSNames, names) {
		t.Errorf("got a certificate for %v, want a renewed one for two.example", second.Leaf.DNSNames)
	}
	if current() != second {
		t.Error("the certificate was renewed twice")
	}
	now = issued.Add(pki.LeafValidity * 5)
	current() // no connection for years
}

func TestCertificateSurvivesRestarts(t *testing.T) {
	now, file := wholeSeconds(), filepath.Join(t.TempDir(), "server.pem")
	start := func(id *identity, name string) *x509.Certificate {
		s, err := newServingCertificate(id, file, func() ([]string, error) { return []string{name, "::1"}, nil }, slog.New(slog.DiscardHandler))
		check(t, err)
		c, err := s.get(nil)
		check(t, err)
		return c.Leaf
	}
	id := installation(t, &now)
	first, same, renamed, foreign := start(id, "one"), start(id, "one"), start(id, "two"), start(installation(t, &now), "two")
	if !same.Equal(first) || renamed.Equal(first) || foreign.Equal(renamed) {
		t.Error("want a new certificate if, and only if, the name or the CA has changed")
	}
}
