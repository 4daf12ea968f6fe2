package api

import (
	"cmp"
	"context"
	"fmt"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/control"
	fileobjects "github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/control/files/sets"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// Files is the service that describes objects as files, and applies such files.
type Files interface {
	Export(sets.User, fileobjects.Selection) (model.FileExport, error)
	Plan(context.Context, sets.User, model.FileSet) (model.FilePlan, error)
	Step(context.Context, sets.User, model.StepSpec) (model.StepResult, error)
}

// Rehearsals is the service that provides a copy of the installation for a plan.
type Rehearsals interface {
	Rehearse() control.Rehearsal
}

const (
	// maxFileSet is the size of a request for a plan, in bytes.
	maxFileSet = 4 << 20
	// maxPlans is how many plans a replica makes at once. Each may copy the store's indexes.
	maxPlans = 4
)

type exportInput struct {
	Kind string `query:"kind" maxLength:"63" example:"Cluster" doc:"Only the objects of this kind of document."`
	Name string `query:"name" maxLength:"512" doc:"Only the objects with this name or path."`
	In   string `query:"in" maxLength:"255" example:"acme/web" doc:"Only this tenant or project, and what it has."`
	ID   string `query:"objectId" maxLength:"64" doc:"Only the object with this id."`
}

func fileRoutes(s *server) {
	const tag = "files"
	o := operation("exportFiles", "GET /v1/files", tag, "Describe the objects that you may view as files")
	huma.Register(s.huma, o, func(ctx context.Context, in *exportInput) (*answer[model.FileExport], error) {
		export, err := exportFiles(ctx, s, in)
		return answered(ctx, s, export, err)
	})

	o = operation("planFiles", "POST /v1/files/plans", tag, "Show what applying files would do, without storing anything")
	o = withRoute(whilePaused(o), func(rt *route) { rt.readOnly, rt.maxBody = true, maxFileSet })
	huma.Register(s.huma, o, func(ctx context.Context, in *withSpec[model.FileSet]) (*answer[model.FilePlan], error) {
		plan, err := planFiles(ctx, s, in.Body)
		return answered(ctx, s, plan, err)
	})

	o = withBody(operation("applyStep", stepsRoute, tag, "Start the next step of a planned change"))
	huma.Register(s.huma, o, func(ctx context.Context, in *withSpec[model.StepSpec]) (*answer[model.StepResult], error) {
		result, err := applyStep(ctx, s, in.Body)
		return answered(ctx, s, result, err)
	})
}

func exportFiles(ctx context.Context, s *server, in *exportInput) (export model.FileExport, err error) {
	selection := fileobjects.Selection{Name: in.Name, In: in.In, ID: in.ID}
	if in.Kind != "" {
		if selection.Kind, err = input.Keyword(in.Kind, manifest.Kinds...); err != nil {
			return export, model.Errorf(model.CodeInvalidQueryParams, "kind: %v", err).With("parameter", "kind")
		}
	}
	export, err = s.Files.Export(newDelegate(ctx, s), selection)
	noteOf(ctx).scanned += len(export.Documents)
	return export, err
}

func planFiles(ctx context.Context, s *server, set model.FileSet) (plan model.FilePlan, err error) {
	err = rehearsing(ctx, s, func() error {
		plan, err = s.Files.Plan(ctx, newDelegate(ctx, s), set)
		return err
	})
	return plan, err
}

// rehearsing limits the work that may fork the store. Each user has one turn at a time, so that nobody takes all of them.
func rehearsing(ctx context.Context, s *server, work func() error) error {
	if !rightsOf(ctx).all {
		leave, err := s.limits.awaitPlanning(ctx, noteOf(ctx))
		if err != nil {
			return err
		}
		defer leave()
	}

	select {
	case s.planning <- struct{}{}:
		defer func() { <-s.planning }()
	case <-ctx.Done():
		return ctx.Err()
	}
	return work()
}

func applyStep(ctx context.Context, s *server, spec model.StepSpec) (model.StepResult, error) {
	result, err := s.Files.Step(ctx, newDelegate(ctx, s), spec)
	entry := &noteOf(ctx).entry
	entry.Detail = fmt.Sprintf("set %s: %s", spec.Set, spec.Action)
	if d, err := manifest.Decode(spec.Document); err == nil {
		entry.Object, entry.ObjectName = fileobjects.EntityOf(d.Key().Kind, cmp.Or(result.ObjectID, spec.ObjectID)), model.Clip(d.Key().Name)
	}
	if result.Task != nil {
		result.Task = new(tasks.present(result.Task))
	}
	return result, err
}
