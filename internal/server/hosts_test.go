package server

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
)

func TestHostNamesAreUnique(t *testing.T) {
	t.Parallel()
	fleet := sim.New()
	t.Cleanup(fleet.Close)
	for _, address := range []string{"a", "b", "c"} {
		fleet.AddHost(address, sim.DefaultFacts(1, 1<<30, 1<<30))
	}
	c := startWith(t, fleet, Options{}).client(t)
	for _, tc := range []struct {
		name, address string
		want          types.Code // empty for success
	}{
		{"rack1", "a", ""},
		{"rack1", "b", types.CodeNameTaken},
		{"rack2", "a", types.CodeDuplicateHost},
		{"rack 2", "b", types.CodeInvalidEntity},
		{"", "b", ""},
		{"", "c", ""},
	} {
		_, err := c.Hosts.Create(t.Context(), "default", types.HostCreateSpec{
			Name: tc.name, Address: tc.address, Driver: "sim", UsageTags: []string{types.UsageCloud},
		})
		if tc.want == "" && err != nil || tc.want != "" && !errors.Is(err, types.ErrorOf(tc.want)) {
			t.Errorf("host %q at %s: got %v, want code %q", tc.name, tc.address, err, tc.want)
		}
	}
}

func TestHostCredentials(t *testing.T) {
	t.Parallel()
	got, err := startWith(t, sim.New(), Options{}).client(t).Hosts.Credentials(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode([]byte(got.Certificate))
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	block, _ = pem.Decode([]byte(got.CA))
	if ca, err := x509.ParseCertificate(block.Bytes); err != nil || !ca.IsCA || certificate.CheckSignatureFrom(ca) == nil {
		t.Errorf("got %q, %v; want another CA than the one that also signs the certificates of nodes", got.CA, err)
	}
	key, err := ssh.NewPublicKey(certificate.PublicKey)
	if err != nil || !strings.HasPrefix(got.SSHKey, strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))) {
		t.Errorf("got SSH key %q, %v; want the certificate's key", got.SSHKey, err)
	}
}
