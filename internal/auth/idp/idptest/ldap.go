package idptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/go-ldap/ldap/v3"
)

// Password is the password of all users of the directory.
const Password = "correct horse battery"

const slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
# Attributes of Active Directory and FreeIPA, under the arc that RFC 5612 reserves for examples.
attributetype ( 1.3.6.1.4.1.32473.1 NAME 'objectSid' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )
attributetype ( 1.3.6.1.4.1.32473.2 NAME 'primaryGroupID' SUP name )
attributetype ( 1.3.6.1.4.1.32473.3 NAME 'userAccountControl' SUP name )
attributetype ( 1.3.6.1.4.1.32473.4 NAME 'accountExpires' SUP name )
attributetype ( 1.3.6.1.4.1.32473.5 NAME 'nsAccountLock' SUP name )
attributetype ( 1.3.6.1.4.1.32473.6 NAME 'krbPrincipalExpiration' SUP name )
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile server.crt
TLSCertificateKeyFile server.key
allow bind_anon_dn
access to dn.base="o=corp" by dn.exact="cn=restricted,o=corp" none by * read
access to * by * read
database mdb
dbnosync
directory .
suffix o=corp
rootdn cn=root,o=corp
rootpw root
`

// LDAP is a directory. Like Active Directory, it accepts an empty password as an anonymous bind.
type LDAP struct {
	// Config configures the directory twice: as corp with TLS, and as branch with StartTLS.
	Config string
	// URL is the one with TLS, and CA is in PEM.
	URL, CA string

	t    testing.TB
	root *ldap.Conn
}

// StartLDAP runs slapd until the test ends.
func StartLDAP(t testing.TB) *LDAP {
	dir := t.TempDir()
	address := ownAddress()
	plain, secure := fmt.Sprintf("ldap://%s:10389", address), fmt.Sprintf("ldaps://%s:10636", address)
	ca := writeCertificate(t, dir, address)
	check(t, os.WriteFile(filepath.Join(dir, "slapd.conf"), []byte(slapdConfig), 0o600))

	// slapd allocates memory for each file that it could open, which in containers can be a billion.
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -n 1024; exec /usr/sbin/slapd -d none -f slapd.conf -h "$0"`, secure+" "+plain)
	cmd.Dir = dir
	l := &LDAP{t: t, Config: "ldap:\n", URL: secure, CA: ca}
	serve(t, cmd, func() (err error) {
		l.root, err = ldap.DialURL(plain)
		return err
	})
	t.Cleanup(func() { _ = l.root.Close() })
	check(t, l.root.Bind("cn=root,o=corp", "root"))
	l.Add("o=corp", map[string][]string{"objectClass": {"organization"}})
	for name, u := range map[string]string{"corp": secure, "branch": plain} {
		l.Config += fmt.Sprintf("  %s: {url: %q, ca: %q, bindDn: 'cn=root,o=corp', bindPassword: root, userBase: o=corp, groupBase: o=corp}\n", name, u, ca)
	}
	return l
}

func dnOf(name string) string { return "cn=" + name + ",o=corp" }

// Add adds any entry.
func (l *LDAP) Add(dn string, attributes map[string][]string) { addEntry(l.t, l.root, dn, attributes) }

// Set replaces an attribute of a user.
func (l *LDAP) Set(user, attribute string, values ...string) {
	setAttribute(l.t, l.root, dnOf(user), attribute, values)
}

func addEntry(t testing.TB, conn *ldap.Conn, dn string, attributes map[string][]string) {
	r := ldap.NewAddRequest(dn, nil)
	for name, values := range attributes {
		r.Attribute(name, values)
	}
	check(t, conn.Add(r))
}

func setAttribute(t testing.TB, conn *ldap.Conn, dn, attribute string, values []string) {
	r := ldap.NewModifyRequest(dn, nil)
	r.Replace(attribute, values)
	check(t, conn.Modify(r))
}

// AddUser adds a user.
func (l *LDAP) AddUser(name string) {
	l.Add(dnOf(name), map[string][]string{"objectClass": {"person", "uidObject", "extensibleObject"}, "sn": {name}, "uid": {name}, "userPassword": {Password}})
}

// AddGroup adds a group of users and groups.
func (l *LDAP) AddGroup(name string, members ...string) {
	var dns []string
	for _, m := range members {
		dns = append(dns, dnOf(m))
	}
	l.Add(dnOf(name), map[string][]string{"objectClass": {"groupOfNames"}, "member": dns})
}

// Delete deletes a user or a group.
func (l *LDAP) Delete(name string) { check(l.t, l.root.Del(ldap.NewDelRequest(dnOf(name), nil))) }
