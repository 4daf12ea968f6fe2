package api

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// Photon's clients log in at Lightwave, for which the server stands in. They differ in the scope
// that they ask for.
const (
	scopeBefore12 = "rs_esxcloud"
	scopeOf12     = "rs_photon_platform"
)

// lightwaveToken serves the password and refresh grants of OAuth 2.0. It issues no ID token, which
// clients would pass on to others.
func lightwaveToken(s *server, w http.ResponseWriter, r *http.Request) {
	limitForm(w, r)
	form := grantOf(r)
	scopes := strings.Fields(form.Get("scope"))
	var spec model.LoginSpec
	switch form.Get("grant_type") {
	case "password":
		spec.Username, spec.Password = form.Get("username"), form.Get("password")
	case "refresh_token":
		spec.RefreshToken = form.Get("refresh_token")
	default:
		refuseGrant(s, w, r, "unsupported_grant_type", model.Errorf(model.CodeInvalidEntity, "grant_type must be password or refresh_token"))
		return
	}
	// "service get-kubectl-auth" makes kubectl send these tokens to a cluster that it does not verify.
	if form.Has("client_id") && slices.Contains(scopes, scopeOf12) {
		refuseGrant(s, w, r, "unauthorized_client", model.Errorf(model.CodeInvalidOperation,
			"a login for a service is not supported, because kubectl would not verify the cluster; download a kubeconfig at %s, or run 'pleiad cluster kubeconfig CLUSTER'", originOf(r)))
		return
	}
	token, err := logIn(r.Context(), s, spec)
	if err == nil && spec.RefreshToken == "" && slices.Contains(scopes, scopeBefore12) {
		token, err = s.Browsers.Prolong(token) // 0.9.1 cannot renew, and 1.1.1 sends the same request
	}
	if err != nil {
		refuseGrant(s, w, r, "invalid_grant", err)
		return
	}
	writeJSON(w, http.StatusOK, map[string]any{
		"token_type": "Bearer", "access_token": token.AccessToken, "refresh_token": token.RefreshToken,
		"expires_in": int(time.Until(time.UnixMilli(token.ExpiresTime)).Seconds()),
	})
}

// oldGrant is the password grant of 0.9.1 and 1.1.1. Only the latter escapes the name and the password.
var oldGrant = regexp.MustCompile(`(?s)^grant_type=password&username=([^&]*)&password=(.*)&scope=(openid offline_access ` + scopeBefore12 + ` at_groups)$`)

// grantOf returns the form of a request. It is empty if the body cannot be read.
func grantOf(r *http.Request) url.Values {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil
	}
	if found := oldGrant.FindStringSubmatch(string(body)); found != nil && (!isEscaped(found[1]) || !isEscaped(found[2])) {
		return url.Values{"grant_type": {"password"}, "username": {found[1]}, "password": {found[2]}, "scope": {found[3]}}
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	_ = r.ParseMultipartForm(maxLoginBody) // it also parses the ordinary form, and keeps the fields that are valid
	return r.PostForm
}

// isEscaped reports whether text can be a result of url.QueryEscape.
func isEscaped(text string) bool {
	plain, err := url.QueryUnescape(text)
	return err == nil && url.QueryEscape(plain) == text
}
