package api

import (
	"context"

	fileobjects "github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/control/files/sets"
	"github.com/pleiad/pleiad/internal/model"
)

type fakeFiles struct{ *calls }

func (fakeFiles) Export(sets.User, fileobjects.Selection) (model.FileExport, error) {
	return model.FileExport{Documents: []model.ExportedDocument{}}, nil
}

func (f fakeFiles) Plan(context.Context, sets.User, model.FileSet) (model.FilePlan, error) {
	_, err := f.record("Plan")
	return model.FilePlan{Changes: []model.ObjectChange{}}, err
}

func (f fakeFiles) Step(context.Context, sets.User, model.StepSpec) (model.StepResult, error) {
	_, err := f.record("Step")
	return model.StepResult{}, err
}
