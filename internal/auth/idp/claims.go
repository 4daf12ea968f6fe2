package idp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/model"
)

// grant is an answer of the token endpoint, with what it must match.
type grant struct {
	token           *oauth2.Token
	clientID, nonce string
	// was is the identity before a refresh, and nil at a login.
	was *Identity
}

// claims are the members of an ID token or of an answer of the UserInfo endpoint.
type claims map[string]any

// identify completes id from a grant.
func (o *OIDC) identify(ctx context.Context, g grant, id *Identity) error {
	raw, _ := g.token.Extra("id_token").(string)
	if raw == "" && g.was != nil {
		return o.identifyWithoutIDToken(ctx, g, id)
	}
	c, err := o.verify(ctx, g, raw, id)
	if err != nil {
		return err
	}
	askGraph := c.hasOverage(o.GroupsClaim) && o.discovered.Load().GraphHost != ""
	needsGroups := c[o.GroupsClaim] == nil && !askGraph
	if o.hasUserInfo() && (needsGroups || !o.namesUser(c)) {
		if err := o.addUserInfo(ctx, g.token, c, id); err != nil {
			return err
		}
	}
	if id.Name, err = o.nameIn(c); err != nil {
		return err
	}
	switch {
	case askGraph:
		return o.groupsFromGraph(ctx, g.token, id)
	case c.hasOverage(o.GroupsClaim):
		return &Mismatch{"the identity provider left the user's groups out of its answer", "have it send fewer groups, or choose another groupsClaim"}
	}
	o.addGroups(c, id)
	return nil
}

func (o *OIDC) verify(ctx context.Context, g grant, raw string, id *Identity) (c claims, err error) {
	verified, err := o.discovered.Load().Verifier(&oidc.Config{ClientID: g.clientID}).Verify(ctx, raw)
	switch {
	case err != nil:
		return nil, fmt.Errorf("verify the ID token: %w", err)
	case g.nonce != "" && verified.Nonce != g.nonce:
		return nil, fmt.Errorf("%w: the code belongs to another login", ErrRefused)
	case id.Subject != "" && verified.Subject != id.Subject:
		return nil, fmt.Errorf("%w: the ID token is about another user", ErrRefused)
	}
	id.Subject = verified.Subject
	err = verified.Claims(&c)
	id.Answers = append(id.Answers, c.answers("ID token")...)
	return c, err
}

// identifyWithoutIDToken confirms a user through UserInfo. That may have fewer claims than the ID
// token had, so missing groups end the session instead of taking its roles away.
func (o *OIDC) identifyWithoutIDToken(ctx context.Context, g grant, id *Identity) error {
	if !o.hasUserInfo() {
		return fmt.Errorf("%w: it renewed the session without an ID token", ErrRefused)
	}
	c, err := o.userInfo(ctx, g.token, id)
	if err != nil {
		return err
	}
	if id.Name = g.was.Name; c[o.UsernameClaim] != nil || id.Subject == "" {
		if id.Name, err = o.nameIn(c); err != nil {
			return err
		}
	}
	if c[o.GroupsClaim] == nil && len(g.was.Groups) > 0 {
		return fmt.Errorf("%w: it renewed the session without an ID token, and UserInfo has no claim %s", ErrRefused, o.GroupsClaim)
	}
	o.addGroups(c, id)
	return nil
}

func (o *OIDC) hasUserInfo() bool {
	return !o.SkipUserInfo && o.discovered.Load().UserInfoEndpoint() != ""
}

// addUserInfo adds the claims that the ID token does not have.
func (o *OIDC) addUserInfo(ctx context.Context, token *oauth2.Token, c claims, id *Identity) error {
	info, err := o.userInfo(ctx, token, id)
	// Some providers issue access tokens that their own UserInfo endpoint never accepts.
	if status, ok := errors.AsType[statusError](err); ok && !isTemporary(int(status)) {
		id.warn("UserInfo", fmt.Sprintf("the endpoint answered %v, so only the ID token counts", status), "check the scopes, or set skipUserInfo")
		return nil
	} else if err != nil {
		return err
	}
	c.merge(info)
	return nil
}

// userInfo returns claims about the subject of id.
func (o *OIDC) userInfo(ctx context.Context, token *oauth2.Token, id *Identity) (c claims, err error) {
	info, err := o.discovered.Load().UserInfo(oidc.ClientContext(ctx, o.strictClient()), oauth2.StaticTokenSource(token))
	if err != nil {
		return nil, fmt.Errorf("ask the UserInfo endpoint, which skipUserInfo turns off: %w", err)
	}
	if id.Subject != "" && info.Subject != id.Subject {
		return nil, errors.New("the UserInfo endpoint answered about another user")
	}
	err = info.Claims(&c)
	id.Answers = append(id.Answers, c.answers("UserInfo")...)
	return c, err
}

// statusError is an HTTP status that reports a failure.
type statusError int

func (s statusError) Error() string { return fmt.Sprint(int(s), " ", http.StatusText(int(s))) }

// strictClient returns a client for which failures are statusErrors. It does not read their bodies,
// which may quote the token.
func (o *OIDC) strictClient() *http.Client {
	return &http.Client{Timeout: timeout, Transport: failOnStatus{o.http.Transport}}
}

type failOnStatus struct{ next http.RoundTripper }

func (t failOnStatus) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.next.RoundTrip(r)
	if err == nil && answer.StatusCode >= http.StatusBadRequest {
		defer answer.Body.Close()
		return nil, statusError(answer.StatusCode)
	}
	return answer, err
}

// merge adds the claims that c does not have. email_verified counts only for the address that it came with.
func (c claims) merge(other claims) {
	own, _ := c["email"].(string)
	theirs, _ := other["email"].(string)
	if own == "" {
		delete(c, "email")
		delete(c, "email_verified")
	}
	for name, value := range other {
		aboutAnotherAddress := name == "email_verified" && own != "" && own != theirs
		if c[name] == nil && !aboutAnotherAddress {
			c[name] = value
		}
	}
}

// hasOverage reports whether a claim is missing because the token only refers to it.
func (c claims) hasOverage(claim string) bool {
	elsewhere, _ := c["_claim_names"].(map[string]any)
	return c[claim] == nil && (elsewhere[claim] != nil || claim == "groups" && isTrue(c["hasgroups"]))
}

// isTrue also accepts text, which some providers send for a boolean.
func isTrue(claim any) bool { return claim == true || claim == "true" }

// namesUser reports whether c has the claims that nameIn reads.
func (o *OIDC) namesUser(c claims) bool {
	return c[o.UsernameClaim] != nil && (o.UsernameClaim != "email" || c["email_verified"] != nil)
}

func (o *OIDC) nameIn(c claims) (string, error) {
	name, _ := c[o.UsernameClaim].(string)
	switch {
	case name == "":
		return "", &Mismatch{"the identity provider sent no claim " + o.UsernameClaim, "check the scopes, or choose another usernameClaim"}
	case o.UsernameClaim != "email" || isTrue(c["email_verified"]):
		return name, nil
	case c["email_verified"] == nil:
		return "", &Mismatch{"the identity provider does not say whether the email address is verified", "choose another usernameClaim, such as oid for Entra ID"}
	}
	return "", &Mismatch{"the email address is not verified", "mark it as verified at the identity provider"}
}

func (o *OIDC) addGroups(c claims, id *Identity) {
	groups, isList := c[o.GroupsClaim].([]any)
	if !isList && c[o.GroupsClaim] != nil {
		groups = []any{c[o.GroupsClaim]}
	}
	for _, g := range groups {
		if name, ok := g.(string); ok {
			id.Groups = append(id.Groups, name)
		}
	}
	if len(id.Groups) < len(groups) {
		id.warn("groups", "the claim "+o.GroupsClaim+" has values that are not text, and name no group", "choose a groupsClaim that is a list of names")
	}
}

// protocolClaims say nothing about the user. Some of them are secret.
var protocolClaims = []string{"nonce", "at_hash", "c_hash", "jti", "sid", "session_state", "exp", "iat", "nbf", "aio", "rh", "uti", "_claim_sources"}

func (c claims) answers(source string) (all []model.ProviderAnswer) {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		if slices.Contains(protocolClaims, name) {
			continue
		}
		value, isText := c[name].(string)
		if !isText {
			encoded, _ := json.Marshal(c[name]) // it was decoded from JSON
			value = string(encoded)
		}
		all = append(all, model.ProviderAnswer{Source: source, Name: name, Value: value})
	}
	return all
}
