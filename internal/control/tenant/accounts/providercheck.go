package accounts

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// ProviderChecks shows administrators what identity providers answer. Unlike a login, a check
// reveals the cause of a failure, and starts no session.
type ProviderChecks struct{ Auth *Authenticator }

// CheckProvider returns all of a check except for the roles.
func (p ProviderChecks) CheckProvider(ctx context.Context, spec model.ProviderCheckSpec) (model.ProviderCheck, error) {
	providers := p.Auth.providers.Current()
	directory, hasCode := providers.LDAP[spec.Provider], spec.Code != "" || spec.DeviceCode != ""
	switch {
	case directory == nil && providers.OIDC[spec.Provider] == nil:
		return model.ProviderCheck{}, model.Errorf(model.CodeInvalidEntity, "there is no identity provider %q", model.Clip(spec.Provider)).
			WithAction("choose one that 'pleiad auth show' lists")
	case hasCode && (directory != nil || spec.Username != ""):
		return model.ProviderCheck{}, model.Errorf(model.CodeInvalidEntity, "a code needs an OpenID Connect provider, and no username")
	case directory != nil:
		return checkDirectory(ctx, directory, spec), nil
	}
	provider, err := p.Auth.oidc(spec.Provider, spec.RedirectURI)
	if err != nil {
		return model.ProviderCheck{}, err
	}
	r := report{provider: spec.Provider}
	switch r.Findings = provider.Check(ctx); {
	case !r.connected():
	case hasCode:
		err = p.checkLogin(ctx, provider, spec, &r)
	case spec.Username != "":
		err = p.checkSession(ctx, policy.User(spec.Provider, strings.TrimPrefix(spec.Username, spec.Provider+":")), &r)
	}
	return r.ProviderCheck, err
}

func checkDirectory(ctx context.Context, directory *idp.LDAP, spec model.ProviderCheckSpec) model.ProviderCheck {
	r := report{provider: spec.Provider}
	if r.Findings = directory.Check(ctx); r.connected() && spec.Username != "" {
		name := strings.TrimSuffix(strings.ToLower(spec.Username), "@"+spec.Provider)
		name = strings.TrimPrefix(strings.TrimPrefix(name, spec.Provider+":"), spec.Provider+`\`)
		r.describe(directory.LookUp(ctx, name))
	}
	return r.ProviderCheck
}

// checkLogin finishes a login, and renews it once.
func (p ProviderChecks) checkLogin(ctx context.Context, provider *idp.OIDC, spec model.ProviderCheckSpec, r *report) error {
	a, ctx := p.Auth, context.WithoutCancel(ctx)
	id, err := provider.Redeem(ctx, model.LoginSpec{Code: spec.Code, CodeVerifier: spec.CodeVerifier, RedirectURI: spec.RedirectURI, DeviceCode: spec.DeviceCode})
	if errors.Is(err, idp.ErrPending) || errors.Is(err, idp.ErrSlowDown) {
		return a.providerError(spec.Provider, err)
	}
	if r.describe(id, err); err != nil || id.Upstream == "" {
		return nil
	}
	record := sessionOf(spec.Provider, id)
	renewed, err := inquirer{a}.ask(ctx, record)
	if r.compare(id, renewed, err); renewed.Upstream != "" {
		keepUpstream(record, renewed)
	}
	// An ended session keeps the refresh token, which may have replaced those of the user's real ones.
	record.Meta, record.Session, record.Groups = a.NewMeta("token", "provider check"), true, nil
	record.ExpiresTime, record.RevokedTime = a.Now(), a.Now()
	return a.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		return store.Tokens.Put(tx, record)
	})
}

// checkSession asks about a user with the refresh token of their newest session.
func (p ProviderChecks) checkSession(ctx context.Context, subject string, r *report) error {
	a, ctx := p.Auth, context.WithoutCancel(ctx)
	sessions, err := inquirer{a}.sessionsOf(subject)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(sessions, func(s *model.TokenRecord) bool { return a.check(s) == nil })
	if i < 0 {
		r.add("user", model.SeverityError, subject+" has no session, and the provider answers only about users who have logged in",
			"leave out the user, pass --device-code, and have the user enter the code")
		return nil
	}
	id, err := inquirer{a}.consult(ctx, sessions[i].ID)
	if errors.Is(err, idp.ErrReplaced) {
		id, err = inquirer{a}.askAsSuccessor(ctx, sessions[i])
	}
	if _, isOurs := errors.AsType[*model.Error](err); isOurs {
		return err
	}
	r.describe(id, err)
	return nil
}

// report collects the result of a check.
type report struct {
	model.ProviderCheck
	provider string
}

func (r *report) add(check string, severity model.Severity, message, action string) {
	r.Findings = append(r.Findings, model.Finding{Check: check, Severity: severity, Message: message, Action: action})
}

func (r *report) fail(check string, err error) {
	fix := ""
	if mismatch, ok := errors.AsType[*idp.Mismatch](err); ok {
		fix = mismatch.Fix
	}
	r.add(check, model.SeverityError, err.Error(), fix)
}

// connected reports whether at least one of the provider's servers works.
func (r *report) connected() bool {
	return slices.ContainsFunc(r.Findings, func(f model.Finding) bool { return f.Severity == model.SeverityOK })
}

func (r *report) describe(id idp.Identity, err error) {
	r.Answers, r.Findings = id.Answers, append(r.Findings, id.Warnings...)
	if err != nil {
		r.fail("user", err)
		return
	}
	session := sessionOf(r.provider, id)
	r.Subject, r.Groups = session.Subject, session.Groups
	r.add("user", model.SeverityOK, r.Subject+" is in "+model.Count(len(r.Groups), "group"), "")
}

// compare checks that a renewal says the same as the login just before it.
func (r *report) compare(login, renewal idp.Identity, err error) {
	switch {
	case err != nil:
		r.fail("renewal", err)
	case !slices.Equal(slices.Sorted(slices.Values(login.Groups)), slices.Sorted(slices.Values(renewal.Groups))):
		r.add("renewal", model.SeverityError, "a renewal has other groups than the login: "+model.Count(len(renewal.Groups), "group"),
			"have the provider send the groups at each refresh")
	default:
		r.add("renewal", model.SeverityOK, "the refresh token works", "")
	}
}
