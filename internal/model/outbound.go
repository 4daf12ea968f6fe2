package model

import (
	"cmp"
	"encoding/base64"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// Limits of the passwords of the deployment, and of each cluster.
const (
	maxPasswords = 20
	// maxPassword, in bytes, leaves room for the key files that some registries take as passwords.
	maxPassword = 8 << 10
)

// Names of Docker Hub.
const (
	DockerHub      = "docker.io"            // in image names
	DockerHubAPI   = "registry-1.docker.io" // the host that serves it
	DockerHubIndex = "index.docker.io"      // in the credentials of Docker's clients
)

// isAccountUser refuses the colon, which ends the user in HTTP's basic authentication.
func isAccountUser(user string) bool {
	refused := func(r rune) bool { return r == ':' || r == ' ' || !unicode.IsPrint(r) }
	return user != "" && len(user) <= 255 && !strings.ContainsFunc(user, refused)
}

// Account is a user at a registry, a mirror or a proxy.
type Account struct{ User, Host, Password string }

// String returns USER@HOST.
func (a Account) String() string { return a.User + "@" + a.Host }

// Encoded returns the user and the password as HTTP's basic authentication sends them.
func (a Account) Encoded() string {
	return base64.StdEncoding.EncodeToString([]byte(a.User + ":" + a.Password))
}

// APIHost returns the host that a container runtime signs in at.
func (a Account) APIHost() string {
	if a.Host == DockerHub {
		return DockerHubAPI
	}
	return a.Host
}

// ParseAccount reads USER@HOST. The error does not repeat the text, which may have a password.
func ParseAccount(text string) (Account, error) {
	text = strings.TrimSpace(text)
	at := strings.LastIndexByte(text, '@')
	a := Account{User: text[:max(at, 0)], Host: strings.TrimSuffix(strings.ToLower(text[at+1:]), "/")}
	a.Host = strings.TrimPrefix(strings.TrimPrefix(a.Host, "https://"), "http://")
	if !isAccountUser(a.User) || !hostPattern.MatchString(a.Host) || len(a.Host) > 255 {
		return Account{}, Errorf(CodeInvalidEntity, "passwords: each name must be USER@HOST, without a password or a path").
			WithAction("write it like ci@registry.example:5000")
	}
	if a.Host == DockerHubAPI || a.Host == DockerHubIndex {
		a.Host = DockerHub
	}
	return a, nil
}

// Accounts has at most one account for each host, by host.
type Accounts map[string]Account

// Sorted returns the accounts in the order of their hosts.
func (all Accounts) Sorted() []Account {
	return slices.SortedFunc(maps.Values(all), func(a, b Account) int { return cmp.Compare(a.Host, b.Host) })
}

// Names returns USER@HOST for each account.
func (all Accounts) Names() (names []string) {
	for _, a := range all.Sorted() {
		names = append(names, a.String())
	}
	return names
}

// Secrets returns what a log must not show: each password, alone and as HTTP and Docker encode it with its user.
func (all Accounts) Secrets() (secrets []string) {
	for _, a := range all {
		secrets = append(secrets, a.Password, a.User+":"+a.Password)
	}
	return secrets
}

// With returns the accounts after a request, which has passwords by USER@HOST. A password replaces the
// account of its host, and an empty one removes its own account. set has the accounts that got a password.
func (all Accounts) With(passwords map[string]string) (after, set Accounts, _ error) {
	after, set = Accounts{}, Accounts{}
	maps.Copy(after, all)
	for _, name := range slices.Sorted(maps.Keys(passwords)) {
		a, err := ParseAccount(name)
		a.Password = passwords[name]
		switch {
		case err != nil:
			return nil, nil, err
		case a.Password == "" && all[a.Host].User != a.User:
			return nil, nil, Errorf(CodeInvalidEntity, "passwords: the password for %s is empty, and there is none to remove", a).
				WithAction("give a password, or check the name")
		case a.Password == "":
			delete(after, a.Host)
		case len(a.Password) > maxPassword || strings.ContainsFunc(a.Password, isBinary):
			return nil, nil, Errorf(CodeInvalidEntity, "passwords: the password for %s must be text of at most %d bytes", a, maxPassword).WithAction("check its file")
		case set[a.Host].User != "":
			return nil, nil, Errorf(CodeInvalidEntity, "passwords: %s has two users, but nodes sign in with only one", a.Host).WithAction("leave one out")
		default:
			set[a.Host] = a
		}
	}
	if maps.Copy(after, set); len(after) > maxPasswords {
		return nil, nil, tooManyEntries("passwords", len(after), maxPasswords)
	}
	return after, set, nil
}

func isBinary(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }

// Outbound is an Egress with its passwords. It must not appear in an answer or a log.
type Outbound struct {
	Egress
	Accounts Accounts
}

// Over merges a cluster's settings with the deployment's. A cluster with another proxy does not get the
// password of the deployment's.
func (o Outbound) Over(base Outbound) Outbound {
	out := Outbound{Egress: o.Egress.Over(base.Egress), Accounts: o.Accounts}
	if len(base.Accounts) > 0 {
		out.Accounts = maps.Clone(base.Accounts)
		maps.DeleteFunc(out.Accounts, func(host string, _ Account) bool { return base.Proxy.At(host) != "" && out.Proxy.At(host) == "" })
		maps.Copy(out.Accounts, o.Accounts)
	}
	return out
}

// RegistryAccounts returns the accounts that are not for the proxy.
func (o Outbound) RegistryAccounts() []Account {
	return slices.DeleteFunc(o.Accounts.Sorted(), func(a Account) bool { return o.Proxy.At(a.Host) != "" })
}

// SignedInProxy returns the proxy with the users and passwords in its URLs.
func (o Outbound) SignedInProxy() Proxy {
	signIn := func(address string) string {
		a, found := o.Accounts[HostOfURL(address)]
		if !found {
			return address
		}
		// Unlike url.UserPassword, this leaves nothing that systemd or a shell would interpret.
		escape := func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }
		return strings.Replace(address, "://", "://"+escape(a.User)+":"+escape(a.Password)+"@", 1)
	}
	return Proxy{HTTPProxy: signIn(o.Proxy.HTTPProxy), HTTPSProxy: signIn(o.Proxy.HTTPSProxy), NoProxy: o.Proxy.NoProxy}
}

// At returns the proxy's URL that has a host and port, or "".
func (p Proxy) At(host string) string {
	for _, address := range []string{p.HTTPSProxy, p.HTTPProxy} {
		if HostOfURL(address) == host {
			return address
		}
	}
	return ""
}

// HostOfURL returns the host and port of a proxy's or a mirror's valid URL, as an Account has them.
func HostOfURL(address string) string {
	_, rest, _ := strings.Cut(address, "://")
	host, _, _ := strings.Cut(rest, "/")
	return strings.ToLower(host)
}
