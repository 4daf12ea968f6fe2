// Package serverlogin is the part of the context file that says how to reach the server. The command line and the
// Terraform provider share it.
package serverlogin

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/input"
)

// Login is an installation, and a user's tokens for it.
type Login struct {
	// Target is the URL of the server.
	Target string `json:"target,omitempty"`
	// Others are the URLs of other servers of the same installation. They are used if Target does not answer.
	Others []string `json:"others,omitempty"`
	// Fingerprint is the SHA-256 of the server's CA. If it is empty, the root certificates of the machine apply.
	Fingerprint string `json:"caFingerprint,omitempty"`
	// NextFingerprint is that of the CA that the server has announced as its next one.
	NextFingerprint string `json:"nextCaFingerprint,omitempty"`
	Token           string `json:"token,omitempty"`
	// RefreshToken renews Token. It is empty if the user logged in with a token.
	RefreshToken string `json:"refreshToken,omitempty"`
}

// Overridden returns the login with what PLEIAD_TARGET, PLEIAD_FINGERPRINT and PLEIAD_TOKEN say.
func (l Login) Overridden(getenv func(string) string) (_ Login, err error) {
	// This removes what $(cat FILE) leaves of a file from Windows.
	variable := func(name string) string { return strings.TrimSpace(strings.TrimPrefix(getenv(name), "\ufeff")) }
	if target := variable("PLEIAD_TARGET"); target != "" {
		if target, err = input.ServerURL(target); err != nil {
			return l, fmt.Errorf("PLEIAD_TARGET: %w", err)
		}
		if target != l.Target {
			l = Login{Target: target} // never send the stored token to a different server
		}
	}
	if fingerprint := variable("PLEIAD_FINGERPRINT"); fingerprint != "" {
		plain, _ := pki.ParseFingerprint(fingerprint) // the client refuses an invalid one
		l.Fingerprint, l.NextFingerprint = cmp.Or(plain, fingerprint), ""
	}
	if token := variable("PLEIAD_TOKEN"); token != "" {
		l.Token, l.RefreshToken = token, ""
	}
	return l, nil
}

// maxWait is how long the command line and the provider wait for a server that throttles one of their requests.
const maxWait = 15 * time.Minute

// Options returns those of a client with this login.
func (l Login) Options(userAgent string) client.Options {
	return client.Options{
		Endpoints: append([]string{l.Target}, l.Others...), Token: l.Token, RefreshToken: l.RefreshToken,
		CAFingerprint: l.Fingerprint, NextCAFingerprint: l.NextFingerprint, UserAgent: userAgent, Strict: true,
		MaxWait: maxWait,
	}
}
