package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/docker"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Docker's clients have no tokens, and their paths collide with Photon's. The server therefore recognizes
// them by their client certificates.

// dockerRule is the rule of all their requests. As in a swarm, viewers have no access.
var dockerRule = need(policy.Create, projects)

// Docker is the service that runs containers for Docker's clients.
type Docker interface {
	IssueCredential(projectID string, caller model.Caller) (model.ClusterCredential, error)
	Serve(w http.ResponseWriter, r *http.Request, projectID string, describe func(string)) error
}

type dockerCredentialInput struct {
	ID   string `path:"id"`
	host string
}

// Resolve implements huma.Resolver.
func (in *dockerCredentialInput) Resolve(c huma.Context) []error {
	if in.host = c.Host(); (&url.URL{Host: in.host}).Port() == "" { // Docker's default is another port
		in.host += ":443"
	}
	return nil
}

func dockerCredentialRoute(s *server) {
	o := whilePaused(projects.op("createDockerCredential", "POST /v1/projects/{id}/docker/credentials", "Get a client certificate for the project's Docker endpoint"))
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *dockerCredentialInput) (*answer[model.ClusterCredential], error) {
		c, err := issueDockerCredential(ctx, s, in)
		return answered(ctx, s, c, err)
	})
}

func issueDockerCredential(ctx context.Context, s *server, in *dockerCredentialInput) (c model.ClusterCredential, _ error) {
	if s.Docker == nil {
		return c, model.Errorf(model.CodeUnsupported, "this server has no Docker endpoint")
	}
	if _, err := projects.get(ctx, s.objects, in.ID); err != nil {
		return c, err
	}
	trust, err := s.Authority.Trust()
	if err != nil {
		return c, err
	}
	if c, err = s.Docker.IssueCredential(in.ID, rightsOf(ctx).Caller); err != nil {
		return c, err
	}
	c.Endpoint, c.CA = "tcp://"+in.host, string(s.withCompanyCAs(trust.Bundle()))
	noteOf(ctx).entry.Detail = fmt.Sprintf("credential %s until %s", c.ID, time.UnixMilli(c.ExpiresTime).UTC().Format(time.RFC3339))
	return c, nil
}

// serveDocker answers a Docker client. A stream outlives the certificate, but ends when its user loses the right to it.
func serveDocker(s *server, w http.ResponseWriter, r *http.Request, holder docker.Holder) {
	n, asked := noteOf(r.Context()), docker.RouteOf(r)
	audited := asked.Operation != ""
	n.route = route{
		pattern: "docker " + asked.Pattern, rule: dockerRule, operation: asked.Operation,
		stream: true, audited: audited, readOnly: !audited, whilePaused: !audited,
	}
	setDeadlines(w, time.Time{}, time.Time{})
	ctx, err := admitDocker(s, r, holder)
	if err == nil {
		err = whileAllowed(ctx, s, holder, func(ctx context.Context) error {
			describe := func(subject string) { n.entry.Detail = model.ClipBytes(model.Printable(subject), maxDockerDetail) }
			return s.Docker.Serve(w, r.WithContext(ctx), holder.ProjectID, describe)
		})
	}
	if err != nil {
		docker.WriteError(w, s.userError(r.Context(), err))
	}
}

// maxDockerDetail is the size of the names in an audit entry, in bytes.
const maxDockerDetail = 512

func admitDocker(s *server, r *http.Request, holder docker.Holder) (context.Context, error) {
	const renew = "run 'pleiad project docker-env' again"
	if s.limits.now().After(holder.Expires) { // the connection has outlived it
		return nil, model.Errorf(model.CodeExpiredAuthToken, "the certificate has expired").WithAction(renew)
	}
	caller, err := s.verify(r.Context(), route{}, s.Browsers.ResumeByID, holder.TokenID)
	if e := model.AsError(err); err != nil && e.Code.Status() == http.StatusUnauthorized {
		return nil, model.Errorf(e.Code, "the login behind the certificate has ended").WithAction("log in, and %s", renew)
	} else if err != nil {
		return nil, err
	}
	return authorize(s, noteOf(r.Context()).route, r, caller, holder.ProjectID)
}

// whileAllowed runs serve with a context that ends when the server stops, or the holder loses access.
func whileAllowed(ctx context.Context, s *server, holder docker.Holder, serve func(context.Context) error) error {
	ctx, stop := s.untilStopping(ctx)
	defer stop()
	ctx, end := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer end(nil)
	watcher.Go(func() {
		end(every(ctx, consoleRecheck, func() error {
			caller, err := s.verify(ctx, route{}, s.Browsers.ResumeByID, holder.TokenID)
			if err != nil {
				return err
			}
			return caller.require(ctx, dockerRule, holder.ProjectID)
		}))
	})
	err := serve(ctx)
	switch cause := context.Cause(ctx); {
	case err == nil || cause == nil:
		return err
	case errors.Is(cause, errStopping):
		return model.Errorf(model.CodeStoreUnavailable, "%v", cause).WithAction("try again")
	default:
		return cause
	}
}
