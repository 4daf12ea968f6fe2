package idptest

import (
	"crypto/rand"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/pleiad/pleiad/internal/pki"
)

// Password is the password of all users of the directory.
const Password = "correct horse battery"

const slapdConfig = `include /etc/ldap/schema/core.schema
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile server.crt
TLSCertificateKeyFile server.key
allow bind_anon_dn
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

	t    testing.TB
	root *ldap.Conn
}

// StartLDAP runs slapd until the test ends.
func StartLDAP(t testing.TB) *LDAP {
	dir := t.TempDir()
	// slapd cannot pick a free port. On a loopback address of its own, below the range of
	// ephemeral ports, nothing competes with it.
	ip := [4]byte{127}
	rand.Read(ip[1:])
	ip[1], ip[3] = ip[1]|1, ip[3]&^1
	address := netip.AddrFrom4(ip)
	plain, secure := fmt.Sprintf("ldap://%s:10389", address), fmt.Sprintf("ldaps://%s:10636", address)
	ca, err := pki.NewAuthority("corp", time.Hour, time.Now(), rand.Reader)
	check(t, err)
	pair, err := ca.Issue(pki.Leaf{CommonName: "slapd", IPs: []netip.Addr{address}, Server: true}, time.Now(), rand.Reader)
	check(t, err)
	for name, content := range map[string][]byte{"slapd.conf": []byte(slapdConfig), "server.crt": pair.Certificate, "server.key": pair.Key} {
		check(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}

	// slapd allocates memory for each file that it could open, which in containers can be a billion.
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -n 1024; exec /usr/sbin/slapd -d none -f slapd.conf -h "$0"`, secure+" "+plain)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	check(t, cmd.Start())
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = cmd.Wait()
	}()
	t.Cleanup(func() { <-exited })

	l := &LDAP{t: t, Config: "ldap:\n"}
	for l.root == nil { // slapd reports its start before it listens
		select {
		case <-exited:
			t.Fatal("slapd has exited")
		case <-time.After(10 * time.Millisecond):
			l.root, _ = ldap.DialURL(plain)
		}
	}
	t.Cleanup(func() { _ = l.root.Close() })
	check(t, l.root.Bind("cn=root,o=corp", "root"))
	l.add("o=corp", map[string][]string{"objectClass": {"organization"}})
	for name, u := range map[string]string{"corp": secure, "branch": plain} {
		l.Config += fmt.Sprintf("  %s: {url: %q, ca: %q, bindDn: 'cn=root,o=corp', bindPassword: root, userBase: o=corp, groupBase: o=corp}\n", name, u, ca.Certificate())
	}
	return l
}

func dnOf(name string) string { return "cn=" + name + ",o=corp" }

func (l *LDAP) add(dn string, attributes map[string][]string) {
	r := ldap.NewAddRequest(dn, nil)
	for name, values := range attributes {
		r.Attribute(name, values)
	}
	check(l.t, l.root.Add(r))
}

// AddUser adds a user.
func (l *LDAP) AddUser(name string) {
	l.add(dnOf(name), map[string][]string{"objectClass": {"person", "uidObject"}, "sn": {name}, "uid": {name}, "userPassword": {Password}})
}

// AddGroup adds a group of users and groups.
func (l *LDAP) AddGroup(name string, members ...string) {
	var dns []string
	for _, m := range members {
		dns = append(dns, dnOf(m))
	}
	l.add(dnOf(name), map[string][]string{"objectClass": {"groupOfNames"}, "member": dns})
}

// Delete deletes a user or a group.
func (l *LDAP) Delete(name string) { check(l.t, l.root.Del(ldap.NewDelRequest(dnOf(name), nil))) }
