package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/rules/setup"
)

// SetupLinks is the service that creates the first administrator.
type SetupLinks interface {
	// SetupRequired reports whether nobody can administer the installation by signing in.
	SetupRequired() (bool, error)
	NewSetupLink(ctx context.Context) (model.SetupLink, error)
	CheckSetupLink(token string) error
	CreateFirstAdministrator(ctx context.Context, spec model.SetupSpec) (*model.Task, error)
}

// Prerequisites is the service that knows what operators have provided for clusters.
type Prerequisites interface {
	Installation(clusterType string) (setup.Installation, error)
}

// SetupLinkValid is the answer for a setup link that works. The name is part of the OpenAPI document.
type SetupLinkValid struct{}

// setupQuery is the input of the list of setup steps.
type setupQuery struct {
	Type string `query:"type" doc:"Type of the first cluster. Default: any."`
}

func setupRoutes(s *server) {
	post := func(id, pattern, summary string, status int) huma.Operation {
		o := operation(id, pattern, systemTag, summary)
		o.DefaultStatus = status
		return o
	}
	forStrangers := func(rt *route) { rt.maxBody = maxLoginBody }

	huma.Register(s.huma, operation("getSetupStatus", "GET /v1/setup", systemTag, "List what a first cluster needs, and what is still missing"),
		func(ctx context.Context, in *setupQuery) (*answer[model.SetupStatus], error) {
			status, err := setupStatus(ctx, s, in.Type)
			return answered(ctx, s, status, err)
		})
	huma.Register(s.huma, withRoute(post("setUp", "POST /v1/setup", "Create the first administrator with a setup link", http.StatusCreated), forStrangers),
		func(ctx context.Context, in *withSpec[model.SetupSpec]) (*answer[model.Task], error) {
			return answerTask(ctx, s)(setUp(ctx, s, in.Body))
		})
	huma.Register(s.huma, withRoute(post("checkSetupLink", "POST /v1/setup/check", "Check a setup link without using it", http.StatusOK), forStrangers),
		func(ctx context.Context, in *withSpec[model.SetupLinkSpec]) (*answer[SetupLinkValid], error) {
			if err := s.limits.admitLogin(noteOf(ctx)); err != nil {
				return answered(ctx, s, SetupLinkValid{}, err)
			}
			return answered(ctx, s, SetupLinkValid{}, s.SetupLinks.CheckSetupLink(in.Body.Token))
		})
	read(s, whilePaused(post("createSetupLink", "POST /v1/setup/links", "Issue a link that creates the first administrator", http.StatusCreated)),
		func(ctx context.Context) (model.SetupLink, error) { return s.SetupLinks.NewSetupLink(ctx) })
}

// publicAuthInfo returns how to authenticate, and whether the first administrator is still missing.
func publicAuthInfo(s *server) (info model.AuthInfo, err error) {
	info = s.authInfo()
	if s.SetupLinks != nil {
		info.SetupRequired, err = s.SetupLinks.SetupRequired()
	}
	return info, err
}

// setUp is limited and audited like a login.
func setUp(ctx context.Context, s *server, spec model.SetupSpec) (*model.Task, error) {
	n := noteOf(ctx)
	if err := s.limits.admitLogin(n); err != nil {
		return nil, err
	}
	n.entry.AttemptedUser = model.Clip(spec.Name)
	task, err := s.SetupLinks.CreateFirstAdministrator(markAudited(ctx, s), spec)
	if err == nil {
		n.caller, n.entry.AttemptedUser = spec.Name, ""
	}
	return task, err
}

func setupStatus(ctx context.Context, s *server, clusterType string) (model.SetupStatus, error) {
	in, err := s.Prerequisites.Installation(clusterType)
	if err != nil {
		return model.SetupStatus{}, err
	}
	caller := rightsOf(ctx)
	f := setup.Facts{Installation: in, Views: caller.onSystem(policy.View), Operates: caller.onSystem(policy.Change), Administers: caller.all}
	required, err1 := s.SetupLinks.SetupRequired()
	f.HasAdministrator = !required
	var err2, err3 error
	f.Tenants, err2 = namesFound(ctx, s, tenants, func(*model.Tenant) bool { return true })
	f.Projects, err3 = namesFound(ctx, s, projects, func(p *model.Project) bool { return p.WarmFor == "" })
	return setup.Status(f), errors.Join(err1, err2, err3)
}

// namesFound returns the names of the matching objects that the caller can find.
func namesFound[T any](ctx context.Context, s *server, n *noun[T], match func(*T) bool) (names []string, _ error) {
	all, err := n.all(ctx, s.objects)
	noteOf(ctx).scanned += len(all)
	for _, v := range all {
		if at := n.placeOf(v); match(v) && rightsOf(ctx).allows(ctx, policy.Find, at) {
			names = append(names, at.name)
		}
	}
	return names, err
}
