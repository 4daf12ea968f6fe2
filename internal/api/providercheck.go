package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// ProviderChecks is the service that shows what identity providers answer.
type ProviderChecks interface {
	// CheckProvider returns all of a check except for the roles.
	CheckProvider(ctx context.Context, spec model.ProviderCheckSpec) (model.ProviderCheck, error)
}

func providerCheckRoutes(s *server) {
	o := whilePaused(operation("checkProvider", "POST /v1/auth/provider-checks", accessTag,
		"Show what an identity provider answers for a user, and which roles follow"))
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, withRoute(o, func(rt *route) { rt.maxBody = maxLoginBody }),
		func(ctx context.Context, in *withSpec[model.ProviderCheckSpec]) (*answer[model.ProviderCheck], error) {
			check, err := checkProvider(ctx, s, in.Body)
			return answered(ctx, s, check, err)
		})
}

func checkProvider(ctx context.Context, s *server, spec model.ProviderCheckSpec) (model.ProviderCheck, error) {
	check, err := s.ProviderChecks.CheckProvider(ctx, spec)
	n := noteOf(ctx)
	if n.entry.Detail = check.Subject; check.Subject == "" {
		n.entry.Detail = model.Clip(strings.TrimSpace(spec.Provider + " " + spec.Username))
	}
	if errors.Is(err, model.ErrorOf(model.CodeLoginPending)) {
		n.audited = false
	}
	if err != nil || check.Subject == "" {
		return check, err
	}
	principals := append([]string{check.Subject}, check.Groups...)
	for _, g := range allGrants(ctx, rightsOf(ctx)) {
		resembles := func(principal string) bool { return looseName(principal) == looseName(g.Principal) }
		if slices.Contains(principals, g.Principal) {
			check.Roles = append(check.Roles, g)
		} else if i := slices.IndexFunc(principals, resembles); i >= 0 {
			check.Findings = append(check.Findings, model.Finding{Check: "roles", Severity: model.SeverityWarning,
				Message: fmt.Sprintf("the role of %s on %s does not apply, because the provider's spelling differs", g.Principal, g.From),
				Action:  "grant the role to " + principals[i]})
		}
	}
	return check, nil
}

// looseName ignores case, and the slash with which Keycloak can start the name of a group.
func looseName(principal string) string {
	return strings.Replace(strings.ToLower(principal), `\/`, `\`, 1)
}

// allGrants returns the role bindings of the installation. It names objects by their paths, such
// as cluster/acme/web/demo.
func allGrants(ctx context.Context, r *rights) (all []model.Grant) {
	add := func(from string, s policy.Scope) {
		for i, b := range s.Bindings {
			all = append(all, model.Grant{RoleBinding: b, From: from, SecurityGroup: i >= len(s.Bindings)-s.Groups})
		}
	}
	inProject := func(noun, projectID, name string) string {
		p := optional(ctx, projectSource(r.from), projectID)
		if p == nil {
			return path.Join(noun, name)
		}
		tenant := p.TenantID
		if t := optional(ctx, tenantSource(r.from), p.TenantID); t != nil {
			tenant = t.Name
		}
		return path.Join(noun, tenant, p.Name, name)
	}
	add("system", r.system)
	for _, t := range withBindings(ctx, tenantSource(r.from)) {
		add("tenant/"+t.Name, policy.TenantScope(t))
	}
	for _, p := range withBindings(ctx, projectSource(r.from)) {
		add(inProject("project", p.ID, ""), policy.ProjectScope(p))
	}
	for _, c := range withBindings(ctx, clusterSource(r.from)) {
		add(inProject("cluster", c.ProjectID, c.Name), policy.Scope{Bindings: c.RoleBindings})
	}
	for _, v := range withBindings(ctx, vmSource(r.from)) {
		add(inProject("vm", v.ProjectID, v.Name), policy.Scope{Bindings: v.RoleBindings})
	}
	for _, i := range withBindings(ctx, images.source(r.from)) {
		add(inProject("image", i.ProjectID, i.Name), policy.Scope{Bindings: i.RoleBindings})
	}
	return all
}
