package idptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/text/encoding/unicode"
)

// sambaConfig runs only the LDAP server, on one loopback address, and keeps all files in one directory.
const sambaConfig = `[global]
server role = active directory domain controller
realm = CORP.EXAMPLE.COM
workgroup = CORP
netbios name = DC1
server services = ldap
interfaces = %[2]s/8
bind interfaces only = yes
multicast dns register = no
vfs objects = dfs_samba4 acl_xattr xattr_tdb
tls certfile = %[1]s/server.crt
tls keyfile = %[1]s/server.key
tls cafile = %[1]s/ca.crt
log file = %[1]s/log
private dir = %[1]s/private
binddns dir = %[1]s/bind-dns
state directory = %[1]s/state
cache directory = %[1]s/cache
lock directory = %[1]s/lock
pid directory = %[1]s/pid
ncalrpc dir = %[1]s/ncalrpc
winbindd socket directory = %[1]s/winbindd
[sysvol]
path = %[1]s/sysvol
[netlogon]
path = %[1]s/sysvol/corp.example.com/scripts
`

const (
	sambaDomain   = "DC=corp,DC=example,DC=com"
	adminPassword = "Provisioned-4-tests"
)

// Samba is a controller of the Active Directory domain corp.example.com.
type Samba struct {
	// URL has TLS, and CA is in PEM.
	URL, CA string

	t     testing.TB
	admin *ldap.Conn
}

// StartSamba creates a domain, and runs its controller until the test ends. It needs root.
func StartSamba(t testing.TB) *Samba {
	dir, err := os.MkdirTemp("", "samba") // its sockets need a short path
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	address, config := ownAddress(), filepath.Join(dir, "smb.conf")
	s := &Samba{URL: "ldaps://" + address.String(), CA: writeCertificate(t, dir, address), t: t}
	check(t, os.WriteFile(config, fmt.Appendf(nil, sambaConfig, dir, address), 0o600))
	provision := exec.CommandContext(t.Context(), "samba-tool", "domain", "provision", "--configfile", config, "--realm", "CORP.EXAMPLE.COM",
		"--domain", "CORP", "--host-name", "dc1", "--host-ip", address.String(), "--dns-backend", "NONE", "--adminpass", adminPassword)
	if output, err := provision.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	cmd := exec.CommandContext(t.Context(), "/usr/sbin/samba", "--foreground", "--debug-stdout", "--model", "single", "--configfile", config)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, 10*time.Second
	serve(t, cmd, func() (err error) {
		s.admin, err = ldap.DialURL(s.URL, ldap.DialWithTLSConfig(trusting(s.CA)))
		return err
	})
	t.Cleanup(func() { _ = s.admin.Close() })
	check(t, s.admin.Bind("Administrator@corp.example.com", adminPassword))
	setAttribute(t, s.admin, sambaDomain, "pwdProperties", []string{"0"}) // Password is not complex
	setAttribute(t, s.admin, sambaDomain, "lockoutThreshold", []string{"5"})
	return s
}

func sambaDN(name string) string { return "CN=" + name + ",CN=Users," + sambaDomain }

// AddUser adds a user with the password Password.
func (s *Samba) AddUser(name string) {
	password, err := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(`"` + Password + `"`)
	check(s.t, err)
	addEntry(s.t, s.admin, sambaDN(name), map[string][]string{
		"objectClass": {"user"}, "sAMAccountName": {name}, "userAccountControl": {"512"}, "unicodePwd": {password},
	})
}

// AddGroup adds a global security group of users and groups.
func (s *Samba) AddGroup(name string, members ...string) {
	var dns []string
	for _, m := range members {
		dns = append(dns, sambaDN(m))
	}
	addEntry(s.t, s.admin, sambaDN(name), map[string][]string{"objectClass": {"group"}, "sAMAccountName": {name}, "member": dns})
}

// Set replaces an attribute of a user.
func (s *Samba) Set(user, attribute string, values ...string) {
	setAttribute(s.t, s.admin, sambaDN(user), attribute, values)
}
