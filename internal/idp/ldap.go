package idp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// maxGroups limits the search for a user's nested groups.
const maxGroups = 1000

// LDAP is a directory. An ldap:// URL means StartTLS.
type LDAP struct {
	URL               string `json:"url"`
	CA                string `json:"ca"`
	BindDN            string `json:"bindDn"`
	BindPassword      string `json:"bindPassword"`
	UserBase          string `json:"userBase"`
	UserFilter        string `json:"userFilter"`
	UsernameAttribute string `json:"usernameAttribute"`
	GroupBase         string `json:"groupBase"`
	GroupAttribute    string `json:"groupAttribute"`
	MemberAttribute   string `json:"memberAttribute"`

	tls *tls.Config
}

func (l *LDAP) complete() error {
	u, err := url.Parse(l.URL)
	if err != nil || u.Scheme != "ldap" && u.Scheme != "ldaps" || u.Hostname() == "" {
		return errors.New("url must have the form ldaps://host[:port] or ldap://host[:port]")
	}
	if slices.Contains([]string{l.BindDN, l.BindPassword, l.UserBase, l.GroupBase}, "") {
		return errors.New("bindDn, bindPassword, userBase and groupBase must be set")
	}
	l.UserFilter, l.UsernameAttribute = cmp.Or(l.UserFilter, "(objectClass=person)"), cmp.Or(l.UsernameAttribute, "uid")
	l.GroupAttribute, l.MemberAttribute = cmp.Or(l.GroupAttribute, "cn"), cmp.Or(l.MemberAttribute, "member")
	if _, err := ldap.CompileFilter(l.UserFilter); err != nil {
		return fmt.Errorf("userFilter: %w", err)
	}
	if l.tls, err = trusting(l.CA); err != nil {
		return err
	}
	l.tls.ServerName = u.Hostname()
	return nil
}

// Login checks a user's password. The name must be in lower case.
func (l *LDAP) Login(ctx context.Context, name, password string) (Identity, error) {
	if password == "" { // directories accept this as an anonymous bind
		return Identity{}, fmt.Errorf("%w: the password is empty", ErrRefused)
	}
	return l.lookUp(ctx, name, password)
}

// connect returns an encrypted connection that fails once ctx has ended.
func (l *LDAP) connect(ctx context.Context) (*ldap.Conn, error) {
	u, err := url.Parse(l.URL)
	if err != nil {
		return nil, err
	}
	direct, port := u.Scheme == "ldaps", ldap.DefaultLdapPort
	if direct {
		port = ldap.DefaultLdapsPort
	}
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	stream := socket
	if direct {
		stream = tls.Client(socket, l.tls)
	}
	conn := ldap.NewConn(stream, direct)
	conn.SetTimeout(timeout)
	conn.Start()
	if !direct {
		if err := conn.StartTLS(l.tls); err != nil {
			_ = conn.Close()
			return nil, err
		}
	}
	return conn, nil
}

// lookUp finds a user and their groups. It checks the password unless that is empty.
func (l *LDAP) lookUp(ctx context.Context, name, password string) (Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := l.connect(ctx)
	if err != nil {
		return Identity{}, fmt.Errorf("connect to %s: %w", l.URL, err)
	}
	defer conn.Close()
	if err := conn.Bind(l.BindDN, l.BindPassword); err != nil {
		return Identity{}, fmt.Errorf("bind as %s: %w", l.BindDN, err)
	}
	users, err := search(conn, l.UserBase, "(&"+l.UserFilter+equals(l.UsernameAttribute, name)+")", l.UsernameAttribute)
	if err != nil {
		return Identity{}, err
	}
	// Directories match loosely, ignoring spaces for example. Each spelling would be another
	// principal with its own allowance of wrong passwords.
	if len(users) != 1 || strings.ToLower(users[0].GetEqualFoldAttributeValue(l.UsernameAttribute)) != name {
		return Identity{}, fmt.Errorf("%w: no single entry has this name", ErrRefused)
	}
	id := Identity{Name: name, Upstream: users[0].DN}
	if password != "" { // first, so that strangers cannot cause the expensive search for groups
		if err := l.checkPassword(conn, users[0].DN, password); err != nil {
			return Identity{}, err
		}
	}
	id.Groups, err = l.groups(conn, users[0].DN)
	return id, err
}

// checkPassword binds as a user, and then as Pleiad again.
func (l *LDAP) checkPassword(conn *ldap.Conn, user, password string) error {
	switch err := conn.Bind(user, password); {
	// Some directories report locked and disabled accounts with the other two codes.
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultConstraintViolation, ldap.LDAPResultUnwillingToPerform):
		return fmt.Errorf("%w: %w", ErrRefused, err)
	case err != nil:
		return err
	}
	return conn.Bind(l.BindDN, l.BindPassword)
}

// groups follows memberships level by level, which works in any directory and tolerates cycles.
func (l *LDAP) groups(conn *ldap.Conn, user string) (names []string, err error) {
	seen := map[string]bool{}
	for level := equals(l.MemberAttribute, user); level != ""; {
		found, err := search(conn, l.GroupBase, "(|"+level+")", l.GroupAttribute)
		if err != nil {
			return nil, err
		}
		level = ""
		for _, g := range found {
			if !seen[g.DN] {
				seen[g.DN] = true
				names = append(names, g.GetEqualFoldAttributeValue(l.GroupAttribute))
				level += equals(l.MemberAttribute, g.DN)
			}
		}
		if len(names) > maxGroups {
			return nil, fmt.Errorf("%s is in more than %d groups; narrow groupBase", user, maxGroups)
		}
	}
	return names, nil
}

func equals(attribute, value string) string {
	return "(" + attribute + "=" + ldap.EscapeFilter(value) + ")"
}

func search(conn *ldap.Conn, base, filter, attribute string) ([]*ldap.Entry, error) {
	result, err := conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: ldap.ScopeWholeSubtree, Filter: filter, Attributes: []string{attribute}, SizeLimit: maxGroups,
	})
	if err != nil {
		return nil, fmt.Errorf("search %s: %w", base, err)
	}
	return result.Entries, nil
}
