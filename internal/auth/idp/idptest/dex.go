package idptest

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const dexConfig = `issuer: https://%[1]s
web: {https: %[1]q, tlsCert: server.crt, tlsKey: server.key}
storage: {type: memory}
logger: {level: error}
oauth2: {skipApprovalScreen: true}
connectors:
  - type: ldap
    id: ldap
    name: LDAP
    config:
      host: %[2]q
      rootCA: directory.crt
      bindDN: cn=dex,o=corp
      bindPW: %[3]q
      userSearch: {baseDN: o=corp, username: uid, idAttr: uid, nameAttr: uid, emailSuffix: example.com}
      groupSearch: {baseDN: o=corp, nameAttr: cn, userMatchers: [{userAttr: DN, groupAttr: member}]}
`

// Dex is a Dex in front of a directory, where it binds as the user dex. The user who logs in is ada.
type Dex struct {
	// Issuer is its URL, and CA is in PEM.
	Issuer, CA string

	browser *http.Client
}

// StartDex runs a program of Dex until the test ends. clients is its setting staticClients.
func StartDex(t testing.TB, program string, directory *LDAP, clients string) *Dex {
	dir, ip := t.TempDir(), ownAddress()
	address := ip.String() + ":5556"
	d := &Dex{Issuer: "https://" + address, CA: writeCertificate(t, dir, ip)}
	config := fmt.Sprintf(dexConfig, address, strings.TrimPrefix(directory.URL, "ldaps://"), Password) + clients
	check(t, os.WriteFile(filepath.Join(dir, "dex.yaml"), []byte(config), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "directory.crt"), []byte(directory.CA), 0o600))
	trust := trusting(d.CA)
	d.browser = &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}
	cmd := exec.CommandContext(t.Context(), program, "serve", "dex.yaml")
	cmd.Dir = dir
	serve(t, cmd, func() error {
		conn, err := (&tls.Dialer{Config: trust}).DialContext(t.Context(), "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return d
}

func trusting(ca string) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM([]byte(ca))
	return config
}

// logIn fills in the login form.
func (d *Dex) logIn(t testing.TB, form *url.URL) *url.URL {
	return visit(t, d.browser, form.String(), url.Values{"login": {"ada"}, "password": {Password}})
}

// Authorize opens the page of a login, and returns the code that Dex sends back.
func (d *Dex) Authorize(t testing.TB, page string) string {
	return d.logIn(t, visit(t, d.browser, page, nil)).Query().Get("code")
}

// EnterCode confirms a login with a device code.
func (d *Dex) EnterCode(t testing.TB, userCode string) {
	d.logIn(t, visit(t, d.browser, d.Issuer+"/device/auth/verify_code", url.Values{"user_code": {userCode}}))
}
