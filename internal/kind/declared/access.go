package declared

import (
	"cmp"
	"encoding/base64"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// Values of accessSpec.Credential.
const (
	credentialCertificate = "certificate"
	credentialToken       = "token"
)

const tokenIssuer = "pleiad"

// userRoles are sorted from the weakest to the strongest.
var userRoles = []model.Role{model.RoleViewer, model.RoleContributor, model.RoleOwner}

// Access describes a user's certificate or token.
func (k *Kind) Access(v kind.View, user model.ClusterUser) (kind.Access, error) {
	spec := k.spec.Access
	if slices.Index(userRoles, user.Role) < slices.Index(userRoles, spec.MinimumRole) {
		return kind.Access{}, model.Errorf(model.CodeAccessForbidden, "%ss cannot connect to cluster %s: %s",
			user.Role, v.Cluster.Name, cmp.Or(spec.Refusal, "its type gives them no access")).
			WithAction("ask an owner of the cluster for the role %s", spec.MinimumRole)
	}
	var failure error
	a := kind.Access{CA: secretCA, Name: userScope(k, v, user, &failure).render(spec.Name), Lifetime: k.lifetime}
	switch {
	case spec.Credential == credentialToken:
		a.SigningKey, a.Issuer, a.Groups = spec.Issuer, tokenIssuer, []string{tokenIssuer + ":" + string(user.Role)}
	case spec.Issuer != secretCA:
		a.ClientCA = spec.Issuer
	}
	if failure != nil {
		return kind.Access{}, brokenKind(k, failure)
	}
	return a, nil
}

// Environment returns the variables and the files for the cluster's own client.
func (k *Kind) Environment(v kind.View, user model.ClusterUser, c model.ClusterCredential) (model.ClientEnvironment, error) {
	var failure error
	spec, in := k.spec.Access, userScope(k, v, user, &failure)
	in.Token, in.Certificate, in.Key = c.Token, c.Certificate, c.Key

	env := spec.environment(c.CA, in.renderSecret)
	if c.Certificate != "" {
		env.Files[certificateFile] = cmp.Or(env.Files[certificateFile], c.Certificate)
		env.Files[keyFile] = cmp.Or(env.Files[keyFile], c.Key)
	}
	if l := spec.Login; l != nil {
		env.Login = &model.ClientLogin{URL: in.Cluster.URL + l.Path, Body: in.renderSecret(l.Body), Field: l.Field, Variable: l.Variable}
	}
	if failure != nil {
		return model.ClientEnvironment{}, brokenKind(k, failure)
	}
	return env, nil
}

// HasLoginEnvironment reports whether applications need more than a password.
func (k *Kind) HasLoginEnvironment() bool { return k.spec.Access.LoginEnvironment }

// LoginEnvironment returns the same variables and files for an application. Their templates get no secret of the cluster,
// which would outlast the login.
func (k *Kind) LoginEnvironment(v kind.View, login model.IssuedLogin) (model.ClientEnvironment, error) {
	var failure error
	in := userScope(k, v, model.ClusterUser{}, &failure)
	in.Login = loginFacts{User: login.User, Role: login.Role, Password: login.Password}

	env := k.spec.Access.environment(login.CA, in.render)
	if failure != nil {
		return model.ClientEnvironment{}, brokenKind(k, failure)
	}
	return env, nil
}

func (a accessSpec) environment(ca string, render func(source string) string) model.ClientEnvironment {
	env := model.ClientEnvironment{Variables: []model.ClientVariable{}, Files: map[string]string{caFile: ca}}

	for name, source := range a.Files {
		content := render(source)
		if utf8.ValidString(content) {
			env.Files[name] = content
			continue
		}

		if env.BinaryFiles == nil {
			env.BinaryFiles = map[string]string{}
		}
		env.BinaryFiles[name] = base64.StdEncoding.EncodeToString([]byte(content))
	}

	for _, name := range slices.Sorted(maps.Keys(a.Env)) {
		if value := render(a.Env[name]); value != "" {
			env.Variables = append(env.Variables, model.ClientVariable{Name: name, Value: value})
		}
	}
	return env
}

func userScope(k *Kind, v kind.View, user model.ClusterUser, failure *error) scope {
	in := newCluster(k, &v).shared(k)
	in.User, in.Dir, in.failure = userFacts{Name: user.Subject, Role: string(user.Role)}, model.ClientDir, failure
	in.reachAt(v.Host())
	return in
}

// brokenKind returns the error for a template that fails for a cluster.
func brokenKind(k *Kind, cause error) *model.Error {
	return model.Errorf(model.CodeInvalidImageState, "a template of the type %s fails: %v", k.Type(), cause).
		WithAction("ask an operator to mend the kind, and change the cluster to the new image")
}
