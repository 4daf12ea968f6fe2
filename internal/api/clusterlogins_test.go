package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// fakeOperations is the fake of ClusterActions and ClusterLogins.
type fakeOperations struct{ *calls }

func (f fakeOperations) RunAction(_ context.Context, id string, s model.ClusterActionSpec) (*model.Task, error) {
	return f.record("RunAction " + id + " " + s.Name)
}

func (f fakeOperations) CreateLogin(_ context.Context, id string, s model.ClusterLoginSpec) (*model.IssuedLogin, *model.Task, error) {
	task, err := f.record("CreateLogin " + id + " " + s.Name)
	return &model.IssuedLogin{}, task, err
}

func (f fakeOperations) DeleteLogin(_ context.Context, id, name string) (*model.Task, error) {
	return f.record("DeleteLogin " + id + " " + name)
}

func (fakeOperations) Keys(context.Context, string) (model.ClusterKeys, error) {
	return model.ClusterKeys{Items: []model.ClusterKey{}}, nil
}

func (f fakeOperations) RotateKeys(_ context.Context, id string, spec model.KeyRotationSpec) (*model.Task, error) {
	return f.record("RotateKeys " + id + " " + string(spec.Action))
}

func (f fakeOperations) SetVMSources(_ context.Context, id string, spec model.AllowedSourcesSpec) (*model.Task, error) {
	return f.record("SetVMSources " + id + " " + spec.AllowedSources)
}

func (fakeOperations) Rules(context.Context, string) (model.RuleReport, error) {
	return model.RuleReport{Breaches: []model.RuleBreach{}}, nil
}

func (f fakeOperations) SetRules(_ context.Context, id string, _ model.ClusterRules) (*model.Task, error) {
	return f.record("SetRules " + id)
}

func (fakeOperations) Hours(model.UsageQuery) ([]model.UsageHours, error) {
	return []model.UsageHours{}, nil
}
