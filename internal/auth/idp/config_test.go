package idp

import (
	"crypto/rand"
	"encoding/pem"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/pleiad/pleiad/internal/auth/pki"
)

func directoryFile(settings string) string {
	return "ldap:\n  corp:\n    url: ldaps://id.example\n    bindDn: a\n    userBase: c\n    groupBase: d\n    " + settings + "\n"
}

// asWindowsSaves returns a text in each form that Windows gives it.
func asWindowsSaves(t *testing.T, text string) []string {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	return []string{text, "\ufeff" + crlf, must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(crlf))(t)}
}

func load(t *testing.T, files map[string]string) (Providers, error) {
	dir := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Load(filepath.Join(dir, "providers.yaml"))
}

func TestSecretsStayAsWritten(t *testing.T) {
	secrets := []string{"0123", "1e5", "2024_01", "1.50", "0x1F", "yes", "on", "123456789012345678901234", "2024-01-02", "Grüße"}
	random := mathrand.New(mathrand.NewPCG(1, 2))
	for range 200 {
		const alphabet = "0123456789._exXo+"
		secret := []byte{'0' + byte(random.IntN(10))}
		for range random.IntN(6) {
			secret = append(secret, alphabet[random.IntN(len(alphabet))])
		}
		secrets = append(secrets, string(secret))
	}
	for _, secret := range secrets {
		text := directoryFile("bindPassword: "+secret) + "oidc:\n  sso:\n    issuer: https://id.example\n    clientId: " + secret + "\n    clientSecret: " + secret
		for _, saved := range asWindowsSaves(t, text) {
			p := must(Parse([]byte(saved)))(t)
			if got := []string{p.LDAP["corp"].BindPassword, p.OIDC["sso"].ClientID, p.OIDC["sso"].ClientSecret}; !slices.Equal(got, []string{secret, secret, secret}) {
				t.Fatalf("got %q, want %q", got, secret)
			}
		}
	}
}

func TestFilesThatTheSettingsName(t *testing.T) {
	ca := must(pki.NewAuthority("corp", time.Hour, time.Now(), rand.Reader))(t)
	block, _ := pem.Decode(ca.Certificate())
	secrets := asWindowsSaves(t, "pässword\n")
	for i, saved := range append(asWindowsSaves(t, string(ca.Certificate())), string(block.Bytes)) {
		p := must(load(t, map[string]string{
			"providers.yaml": directoryFile("bindPasswordFile: secret\n    caFile: ca.cer") +
				"---\noidc: {sso: {issuer: 'https://id.example', clientId: a, commandLine: {clientId: b, clientSecretFile: secret}}}",
			"secret": secrets[i%len(secrets)], "ca.cer": saved,
		}))(t)
		l := p.LDAP["corp"]
		if secret := p.OIDC["sso"].CommandLine.ClientSecret; l.BindPassword != "pässword" || secret != "pässword" || !l.tls.RootCAs.Equal(ca.Pool()) {
			t.Errorf("form %d: got %q and %q, want pässword and the CA", i, l.BindPassword, secret)
		}
	}
}

func TestMistakesInTheSettings(t *testing.T) {
	oidcWith := func(settings string) string { return strings.Replace(someOIDC, "clientId", settings+", clientId", 1) }
	for text, want := range map[string]string{
		"": "<nil>",
		strings.NewReplacer("bindDn", "bindDN", "url", "URL").Replace(someLDAP): "<nil>",
		"# none yet\n":                                                      "<nil>",
		someOIDC + "---\n" + someOIDC:                                       "providers.yaml:3: oidc.corp: two providers",
		directoryFile("bindPassword: !hunter2"):                             "providers.yaml:7: ",
		directoryFile("bindPasswordFile: empty"):                            "bindPasswordFile: empty is empty",
		directoryFile("bindPasswordFile: none"):                             "bindPasswordFile: open ",
		directoryFile("bindPassword: hunter2\n    bindPasswordFile: empty"): "remove one",
		directoryFile("bindPassword: hunter2\n    caFile: empty"):           "caFile: ",
		directoryFile("bindPassword: hunter2\n    ca: ca.pem"):              "use caFile",
		directoryFile("bindPassword: hunter2\n    userFilter: uid=*"):       "<nil>",
		directoryFile("bindPassword: hunter2\n    groupAttribute: (cn)"):    "not the name of an attribute",
		oidcWith("deviceCode: {clientSecret: hunter2}"):                     "deviceCode: clientId must be set",
		oidcWith("redirectUri: 'http://localhost:8400/callback'"):           "<nil>",
		oidcWith("redirectUri: 'http://localhost:99999/callback'"):          "redirectUri must be",
		oidcWith("redirectUri: 'https://a.example/v1/session/callback'"):    "redirectUri must be",
	} {
		_, err := load(t, map[string]string{"providers.yaml": text, "empty": "\n"})
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %v, want %q and no secret", text, err, want)
		}
	}
}

func TestScopes(t *testing.T) {
	for _, scopes := range []string{"[openid, email, groups]", "openid email groups", "'email, groups'"} {
		p := must(Parse([]byte(strings.Replace(someOIDC, "clientId", "scopes: "+scopes+", clientId", 1))))(t)
		if got, want := p.OIDC["corp"].Scopes, []string{"openid", "email", "groups"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", scopes, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(someOIDC)
	f.Add(someLDAP)
	f.Fuzz(func(t *testing.T, text string) {
		// The fuzzer must not name files of this machine.
		if strings.Contains(strings.ToLower(text), "file") {
			return
		}
		p, err := Parse([]byte(text))
		if err != nil && !strings.HasPrefix(err.Error(), "providers") {
			t.Errorf("got %v, want an error that names the file", err)
		}
		for _, listed := range p.List() {
			if l := p.LDAP[listed.Name]; l != nil && (len(l.servers) == 0 || l.BindPassword == "") {
				t.Errorf("got the directory %s without a server or a password, want an error", listed.Name)
			}
		}
	})
}
