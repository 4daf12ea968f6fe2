package api

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/internal/model"
)

type fakeData struct{ *calls }

func (f fakeData) BackUpVM(_ context.Context, id string, _ model.DataBackupCreateSpec) (*model.Task, error) {
	return f.record("BackUpVM " + id)
}

func (f fakeData) BackUpDisk(_ context.Context, id string, _ model.DataBackupCreateSpec) (*model.Task, error) {
	return f.record("BackUpDisk " + id)
}

func (f fakeData) ScheduleVM(_ context.Context, id string, _ model.DataSchedule) (*model.Task, error) {
	return f.record("ScheduleVM " + id)
}

func (f fakeData) ScheduleDisk(_ context.Context, id string, _ model.DataSchedule) (*model.Task, error) {
	return f.record("ScheduleDisk " + id)
}

func (f fakeData) Protect(_ context.Context, id string, _ model.ProtectionSpec) (*model.Task, error) {
	return f.record("Protect " + id)
}

func (f fakeData) Delete(_ context.Context, id string) (*model.Task, error) {
	return f.record("Delete " + id)
}

func (f fakeData) Restore(_ context.Context, id string, _ model.DataRestoreSpec) (*model.Task, error) {
	return f.record("Restore " + id)
}

func (f fakeData) RestoreNamespace(_ context.Context, id string, _ model.NamespaceRestoreSpec) (*model.Task, error) {
	return f.record("RestoreNamespace " + id)
}

func (fakeData) Key(context.Context) (model.DataKey, error) { return model.DataKey{Key: "key"}, nil }

// ServeHTTP admits everyone. Package restic tests the tokens.
func (fakeData) ServeHTTP(http.ResponseWriter, *http.Request) {}
