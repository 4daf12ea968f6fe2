package idp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/pleiad/pleiad/internal/model"
)

// LDAP is a directory. An ldap:// URL means StartTLS.
type LDAP struct {
	// URLs are servers with the same content.
	URLs              []string `json:"url"`
	CA                string   `json:"ca"`
	CAFile            string   `json:"caFile"`
	BindDN            string   `json:"bindDn"`
	BindPassword      string   `json:"bindPassword"`
	BindPasswordFile  string   `json:"bindPasswordFile"`
	UserBase          string   `json:"userBase"`
	UserFilter        string   `json:"userFilter"`
	UsernameAttribute string   `json:"usernameAttribute"`
	GroupBase         string   `json:"groupBase"`
	GroupAttribute    string   `json:"groupAttribute"`
	// MemberAttributes hold DNs, except for memberUid, which holds login names.
	MemberAttributes []string `json:"memberAttribute"`

	tls     *tls.Config
	servers []*url.URL
	// preferred is the index of the server that answered last.
	preferred atomic.Int32
	service   serviceAccount
	now       func() time.Time
}

var attributeName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.;:-]*$`)

func (l *LDAP) complete(dir folder) (err error) {
	if l.servers, err = serversAt(words(l.URLs)); err != nil {
		return err
	}
	if l.BindPassword, err = dir.secret("bindPassword", l.BindPassword, l.BindPasswordFile); err != nil {
		return err
	}
	if slices.Contains([]string{l.BindDN, l.BindPassword, l.UserBase, l.GroupBase}, "") {
		return errors.New("bindDn, bindPassword or bindPasswordFile, userBase and groupBase must be set")
	}
	l.UsernameAttribute, l.GroupAttribute = cmp.Or(l.UsernameAttribute, "uid"), cmp.Or(l.GroupAttribute, "cn")
	if l.MemberAttributes = words(l.MemberAttributes); l.MemberAttributes == nil {
		l.MemberAttributes = []string{"member"}
	}
	for _, name := range append([]string{l.UsernameAttribute, l.GroupAttribute}, l.MemberAttributes...) {
		if !attributeName.MatchString(name) {
			return fmt.Errorf("%q is not the name of an attribute", model.Clip(name))
		}
	}
	if l.UserFilter = cmp.Or(strings.TrimSpace(l.UserFilter), "objectClass=person"); !strings.HasPrefix(l.UserFilter, "(") {
		l.UserFilter = "(" + l.UserFilter + ")" // ldapsearch accepts it without
	}
	if _, err := ldap.CompileFilter(l.UserFilter); err != nil {
		return fmt.Errorf("userFilter: %w", err)
	}
	l.service.turn, l.now = make(chan struct{}, 1), time.Now
	l.tls, err = dir.trusting(l.CA, l.CAFile)
	return err
}

func serversAt(urls []string) (servers []*url.URL, err error) {
	malformed := errors.New("url must have the form ldaps://host[:port] or ldap://host[:port], or be a list of such URLs")
	for _, text := range urls {
		u, err := url.Parse(text)
		if err != nil || u.Scheme != "ldap" && u.Scheme != "ldaps" || u.Hostname() == "" {
			return nil, malformed
		}
		servers = append(servers, &url.URL{Scheme: u.Scheme, Host: u.Host})
	}
	if servers == nil {
		return nil, malformed
	}
	return servers, nil
}

// Login checks a user's password. The name must be in lower case.
func (l *LDAP) Login(ctx context.Context, name, password string) (Identity, error) {
	if password == "" { // directories accept this as an anonymous bind
		return Identity{}, fmt.Errorf("%w: the password is empty", ErrRefused)
	}
	return l.lookUp(ctx, name, password)
}

// LookUp is like Login without the check of the password.
func (l *LDAP) LookUp(ctx context.Context, name string) (Identity, error) {
	return l.lookUp(ctx, name, "")
}

// lookUp finds a user and their groups. It checks the password unless that is empty.
func (l *LDAP) lookUp(ctx context.Context, name, password string) (Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := l.open(ctx)
	if err != nil {
		return Identity{}, err
	}
	defer conn.Close()
	user, err := l.findUser(conn, name)
	if err != nil {
		return Identity{}, err
	}
	id := Identity{Name: name, Upstream: user.DN, Answers: answersOf(user)}
	if password != "" { // first, so that strangers cannot cause the expensive search for groups
		if err := l.checkPassword(ctx, conn, user.DN, password); err != nil {
			return id, err
		}
	}
	if state := whyInactive(user, l.now()); state != "" {
		return id, fmt.Errorf("%w: the account %s", ErrRefused, state)
	}
	err = l.findGroups(conn, user, &id)
	return id, err
}

func (l *LDAP) findUser(conn *ldap.Conn, name string) (*ldap.Entry, error) {
	filter := "(&" + l.UserFilter + equals(l.UsernameAttribute, name) + ")"
	users, err := search(conn, l.UserBase, filter, slices.Concat([]string{l.UsernameAttribute}, stateAttributes, primaryGroupAttributes)...)
	if err != nil {
		return nil, err
	}
	// Directories match loosely, ignoring spaces for example. Each spelling would be another
	// principal with its own allowance of wrong passwords.
	if len(users) != 1 || strings.ToLower(users[0].GetEqualFoldAttributeValue(l.UsernameAttribute)) != name {
		return nil, fmt.Errorf("%w: no single entry below %s has this name and matches %s", ErrRefused, l.UserBase, l.UserFilter)
	}
	return users[0], nil
}

// checkPassword binds as a user, and then as Pleiad again.
func (l *LDAP) checkPassword(ctx context.Context, conn *ldap.Conn, user, password string) error {
	switch err := conn.Bind(user, password); {
	case isRefusedBind(err):
		return fmt.Errorf("%w: %w", ErrRefused, err)
	case err != nil:
		return err
	}
	return l.bindAsService(ctx, conn)
}

func answersOf(user *ldap.Entry) []model.ProviderAnswer {
	all := []model.ProviderAnswer{{Source: "user", Name: "dn", Value: user.DN}}
	for _, a := range user.Attributes {
		if !strings.EqualFold(a.Name, objectSID) { // it is binary
			all = append(all, model.ProviderAnswer{Source: "user", Name: a.Name, Value: strings.Join(a.Values, ", ")})
		}
	}
	return all
}

func equals(attribute, value string) string {
	return "(" + attribute + "=" + ldap.EscapeFilter(value) + ")"
}

func search(conn *ldap.Conn, base, filter string, attributes ...string) ([]*ldap.Entry, error) {
	result, err := conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: ldap.ScopeWholeSubtree, Filter: filter, Attributes: attributes, SizeLimit: maxGroups,
	})
	if err != nil {
		return nil, fmt.Errorf("search %s: %w", base, err)
	}
	return result.Entries, nil
}
