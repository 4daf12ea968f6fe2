package idp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
)

type entry = map[string][]string

// directoryWith returns Pleiad's view of a directory, after replacements in its settings.
func directoryWith(t *testing.T, d *idptest.LDAP, replacements ...string) *LDAP {
	return must(Parse([]byte(strings.NewReplacer(replacements...).Replace(d.Config))))(t).LDAP["corp"]
}

func lookUp(ctx context.Context, l *LDAP, name string) result {
	id, err := l.LookUp(ctx, name)
	slices.Sort(id.Groups)
	return result{id, err}
}

// domainSID is the start of the SIDs in a domain. It has bytes that filters must escape.
const domainSID = "\x01\x05\x00\x00\x00\x00\x00\x05\x15\x00\x00\x00()*\\\xff\xfe\x00\x80 \n\xc3\xa4"

func TestPrimaryGroup(t *testing.T) {
	d := idptest.StartLDAP(t)
	d.AddUser("ada")
	d.Set("ada", "objectSid", domainSID+"\x50\x04\x00\x00")
	d.Set("ada", "primaryGroupID", "513")
	d.Add("cn=Domain Users,o=corp", entry{"objectClass": {"organizationalRole", "extensibleObject"}, "objectSid": {domainSID + "\x01\x02\x00\x00"}})
	d.Add("cn=Domain Admins,o=corp", entry{"objectClass": {"organizationalRole", "extensibleObject"}, "objectSid": {domainSID + "\x00\x02\x00\x00"}})
	d.Add("ou=groups,o=corp", entry{"objectClass": {"organizationalUnit"}})
	d.Add("cn=staff,ou=groups,o=corp", entry{"objectClass": {"groupOfNames"}, "member": {"cn=Domain Users,o=corp"}})
	lookUp(t.Context(), directoryWith(t, d), "ada").is(t, `ada \[Domain Users staff\]`)
	lookUp(t.Context(), directoryWith(t, d, "groupBase: o=corp", "groupBase: 'ou=groups,o=corp'"), "ada").is(t, `ada \[staff\]`)

	// An account that may not search the whole domain still finds the other groups.
	d.AddUser("restricted")
	d.Set("restricted", "userPassword", "root")
	d.Add("cn=dev,ou=groups,o=corp", entry{"objectClass": {"groupOfNames"}, "member": {"cn=ada,o=corp"}})
	l := directoryWith(t, d, "cn=root", "cn=restricted", "userBase: o=corp", "userBase: 'cn=ada,o=corp'", "groupBase: o=corp", "groupBase: 'ou=groups,o=corp'")
	lookUp(t.Context(), l, "ada").is(t, `ada \[dev\] .*read the whole domain.*`)
}

func TestPosixGroups(t *testing.T) {
	d := idptest.StartLDAP(t)
	d.AddUser("Ada")
	d.Set("Ada", "gidNumber", "100")
	d.Add("cn=users,o=corp", entry{"objectClass": {"posixGroup"}, "gidNumber": {"100"}})
	d.Add("cn=dev,o=corp", entry{"objectClass": {"posixGroup"}, "gidNumber": {"101"}, "memberUid": {"Ada"}})
	d.Add("cn=wheel,o=corp", entry{"objectClass": {"posixGroup"}, "gidNumber": {"102"}, "memberUid": {"bob", "dev"}})
	d.AddGroup("staff", "dev")
	d.AddGroup("chess", "Ada")
	for attributes, want := range map[string]string{"member": "chess", "memberUid": "dev users", "[member, memberuid]": "chess dev staff users"} {
		lookUp(t.Context(), directoryWith(t, d, "userBase", "memberAttribute: "+attributes+", userBase"), "ada").is(t, `ada \[`+want+`\]`)
	}
}

func TestInactiveAccounts(t *testing.T) {
	d := idptest.StartLDAP(t)
	d.AddUser("ada")
	l := directoryWith(t, d)
	l.now = func() time.Time { return time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC) }
	const active, expired, disabled = `ada \[\]`, "refused: .*expired on 2030-01-01", "refused: .*is disabled"
	for setting, want := range map[string]string{
		"accountExpires 135379296000000000": expired, "accountExpires 135381024000000000": active,
		"accountExpires 0": active, "accountExpires 9223372036854775807": active,
		"userAccountControl 514": disabled, "userAccountControl 66048": active,
		"nsAccountLock TRUE": disabled, "nsAccountLock FALSE": active,
		"krbPrincipalExpiration 20300101120000Z": expired, "krbPrincipalExpiration 20300103000000Z": active,
		"shadowExpire 21915": expired, "shadowExpire 21917": active, "shadowExpire -1": active,
	} {
		t.Run(setting, func(t *testing.T) {
			attribute, value, _ := strings.Cut(setting, " ")
			d.Set("ada", attribute, value)
			lookUp(t.Context(), l, "ada").is(t, want)
			resultOf(l.Login(t.Context(), "ada", idptest.Password)).is(t, want)
			d.Set("ada", attribute)
		})
	}
}

func TestSeveralServers(t *testing.T) {
	d := idptest.StartLDAP(t)
	d.AddUser("ada")
	silent := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))(t)
	defer silent.Close()
	closed := strings.Replace(d.URL, ":10636", ":10637", 1)
	l := directoryWith(t, d, fmt.Sprintf("%q", d.URL), fmt.Sprintf("[%q, 'ldaps://%s %s']", closed, silent.Addr(), d.URL))
	ctx, cancel := context.WithTimeout(t.Context(), 12*time.Second)
	defer cancel()
	lookUp(ctx, l, "ada").is(t, `ada \[\]`)
	if got := l.preferred.Load(); got != 2 {
		t.Errorf("got server %d as the next to try, want 2", got)
	}
	l = directoryWith(t, d, fmt.Sprintf("%q", d.URL), fmt.Sprintf("[%q, %q]", closed, d.URL))
	if got := l.Check(t.Context()); len(got) != 2 || got[0].Severity != "ERROR" || got[1].Severity != "OK" {
		t.Errorf("got %v, want an error for the first server only", got)
	}
}

func TestPauseAfterARefusedServiceBind(t *testing.T) {
	d := idptest.StartLDAP(t)
	d.AddUser("ada")
	d.AddUser("pleiad")
	start := time.Now()
	for name, resume := range map[string]func(*LDAP){
		"after the pause": func(l *LDAP) { l.now = func() time.Time { return start.Add(bindPause) } },
		"after a check":   func(l *LDAP) { l.Check(t.Context()) },
	} {
		d.Set("pleiad", "userPassword", "changed")
		l := directoryWith(t, d, "cn=root", "cn=pleiad", fmt.Sprintf("%q", d.URL), fmt.Sprintf("[%q, %[1]q]", d.URL))
		l.now = func() time.Time { return start }
		var renewals sync.WaitGroup
		var binds atomic.Int32
		for range 10 {
			renewals.Go(func() {
				_, err := l.LookUp(t.Context(), "ada")
				if _, answered := errors.AsType[*ldap.Error](err); answered {
					binds.Add(1)
				}
			})
		}
		if renewals.Wait(); binds.Load() != 1 {
			t.Errorf("%s: got %d wrong passwords, want 1", name, binds.Load())
		}
		d.Set("pleiad", "userPassword", "root")
		lookUp(t.Context(), l, "ada").is(t, "unavailable: .*the next attempt is at .*")
		resume(l)
		lookUp(t.Context(), l, "ada").is(t, `ada \[\]`)
	}
}

func checkSiblingSID(t *testing.T, sid []byte, relativeID uint32) []byte {
	sibling := siblingSID(sid, relativeID)
	if sibling == nil {
		return nil
	}
	if len(sibling) != len(sid) || !bytes.HasPrefix(sibling, sid[:len(sid)-4]) {
		t.Errorf("got %x, want a SID in the domain of %x", sibling, sid)
	}
	filter, err := ldap.CompileFilter(equals(objectSID, string(sibling)))
	if err != nil || !bytes.Equal(filter.Children[1].Data.Bytes(), sibling) {
		t.Errorf("got %v, want a filter for exactly %x", err, sibling)
	}
	return sibling
}

func TestSiblingSID(t *testing.T) {
	random := rand.NewChaCha8([32]byte{1})
	for range 1000 {
		sid := []byte(domainSID + "1234")
		_, _ = random.Read(sid[8:])
		if got := checkSiblingSID(t, sid, 513); !bytes.HasSuffix(got, []byte{1, 2, 0, 0}) {
			t.Fatalf("%x: got %x, want the relative id 513", sid, got)
		}
	}
}

func FuzzSiblingSID(f *testing.F) {
	f.Add([]byte(domainSID+"1234"), uint32(513))
	f.Add([]byte(domainSID), uint32(1))
	f.Fuzz(func(t *testing.T, sid []byte, relativeID uint32) { checkSiblingSID(t, sid, relativeID) })
}
